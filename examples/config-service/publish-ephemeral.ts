/**
 * Writes each line of standard input to the configuration, using only the client. The node is ephemeral, so the servers
 * delete it when this process's session ends, even after a crash.
 */
import { createInterface } from 'node:readline'
import { ZooKeeper } from 'quorate/client'
import { configPath, connectString } from './settings.ts'

await using zk = new ZooKeeper(connectString)

for await (const line of createInterface({ input: process.stdin }))
  await zk.update(configPath, () => line, { create: { ephemeral: true } })
