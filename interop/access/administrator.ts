/** Runs the `quorate` command as an administrator. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper, type ZooKeeperOptions } from '@quorate/client'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

const directory = scratchDirectory('access')

export function passwordFile(password: string): string {
  const path = join(directory, password)
  writeFileSync(path, password, { mode: 0o600 })
  return path
}

const adminPasswordFile = passwordFile('root')
export const adminLogin = 'admin:root'
export const adminLines: readonly string[] = [
  'admin.enableServer=true',
  'admin.serverAddress=127.0.0.1',
  'admin.serverPort=0',
  `quorate.adminPasswordFile=${adminPasswordFile}`,
]

/** Splits `words` at spaces, asserts that the command succeeds, and returns its output. */
export type Administer = (words: string, ...more: readonly string[]) => Promise<string>

export function administrator(
  servers: string,
  variables: Readonly<Record<string, string>> = {},
): Administer {
  const environment = {
    QUORATE_SERVERS: servers,
    QUORATE_DIGEST_USER: 'admin',
    QUORATE_DIGEST_PASSWORD_FILE: adminPasswordFile,
    ...variables,
  }
  return async (words, ...more) => {
    const { status, output, errors } = await quorate.run([...words.split(' '), ...more], {
      environment,
    })
    assert.equal(status, 0, `${words}: ${errors}${output}`)
    return output
  }
}

/** @param login `NAME:PASSWORD` */
export async function logIn(
  address: string,
  login: string,
  options: Pick<ZooKeeperOptions<'utf8'>, 'tls' | 'timeout'> = {},
): Promise<ZooKeeper> {
  const zk = new ZooKeeper(address, options)
  try {
    await zk.addAuth('digest', login)
    return zk
  } catch (error) {
    await zk.close()
    throw error
  }
}
