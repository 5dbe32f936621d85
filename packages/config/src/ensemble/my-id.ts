/** The file `myid` in the data directory: the N of this server's `server.N` line. */
import { ConfigError, printable } from '../problems/config-problem.ts'
import { bareValue } from '../values/value-decoration.ts'
import { trimLikeJava } from '../sources/zoo-cfg.ts'

/**
 * Reads the first line that is neither blank nor a comment. Spaces, quotes and a byte order mark around the number are ignored.
 * @param path for messages only
 * @param text undefined if the file does not exist
 * @throws ConfigError MYID_MISSING or MYID_INVALID
 */
export function parseMyId(path: string, text: string | undefined): number {
  const advice = `Write the N of this server's server.N line into it, for example: echo 1 > ${path}`
  if (text === undefined) {
    throw new ConfigError(
      'MYID_MISSING',
      `The myid file is missing: ${path}. If this server has run before, mount its volume or correct dataDir. Only on a new or emptied server, create the file with the N of its server.N line.`,
    )
  }
  const line = text
    .split(/[\r\n]/)
    .map((one) => bareValue(trimLikeJava(one)).value)
    .find((one) => one !== '' && !one.startsWith('#'))
  const id = /^\+?\d{1,16}$/.test(line ?? '') ? Number(line) : Number.NaN
  if (Number.isSafeInteger(id)) return id
  const found =
    line === undefined
      ? 'is empty'
      : `contains "${printable(line.slice(0, 40))}", which is not a server id`
  throw new ConfigError('MYID_INVALID', `${path} ${found}. ${advice}`)
}
