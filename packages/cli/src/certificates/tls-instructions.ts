/** The zoo.cfg lines and the shell command that use the files of a certificate directory. */
import { join } from 'node:path'
import { shellWord } from '@quorate/log/tools/printable-text'
import { keyStoreName, trustStoreName } from './certificate-directory.ts'

/** Turns on TLS between peers, if there are any, and sets the stores. The caller adds `secureClientPort`. */
export function tlsLines(directory: string, server: string, hasPeers: boolean): readonly string[] {
  const location = (name: string): string => join(directory, name).replaceAll('\\', '\\\\')
  const stores = (prefix: string): readonly string[] => [
    `${prefix}keyStore.location=${location(keyStoreName('server', server))}`,
    `${prefix}trustStore.location=${location(trustStoreName)}`,
  ]
  return [...stores('ssl.'), ...(hasPeers ? ['sslQuorum=true', ...stores('ssl.quorum.')] : [])]
}

/** A command that can be pasted into a POSIX shell. */
export function connectCommand(
  servers: string,
  directory: string,
  client: string,
  environment: NodeJS.ProcessEnv = process.env,
): string {
  // npx and npm scripts put the command on the PATH only while they run. In another directory, a plain npx would download that name.
  const npx = environment['npm_execpath'] === undefined ? [] : ['npx', '--no-install']
  const trust = ['--tls-ca', join(directory, trustStoreName)]
  const identity = ['--tls-cert', join(directory, keyStoreName('client', client))]
  return [...npx, 'quorate', 'shell', '--server', servers, ...trust, ...identity]
    .map(shellWord)
    .join(' ')
}
