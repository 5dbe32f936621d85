/**
 * Writes each JSON line of standard input to the configuration, keeping the earlier versions. Deletes the configuration
 * at the end of the input.
 */
import { createInterface } from 'node:readline'
import { ZooKeeper, ZooKeeperError } from 'quorate/client'
import { config } from 'quorate/recipes'
import { configPath, connectString, schema, type Settings } from './settings.ts'

await using zk = new ZooKeeper(connectString)
await using settings = config(zk, configPath, { schema })

for await (const line of createInterface({ input: process.stdin })) {
  try {
    const version = await settings.set(JSON.parse(line) as Settings)
    console.log(`wrote version ${version}`)
  } catch (error) {
    if (!(error instanceof ZooKeeperError) || error.code !== 'InvalidValue') throw error
    console.log(`refused: ${error.message}`)
  }
}
await zk.delete(configPath, { recursive: true })
