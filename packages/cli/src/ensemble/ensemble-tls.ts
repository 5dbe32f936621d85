/** The certificates of `quorate ensemble --tls`, which are kept in the `tls` directory of its folder. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSecureContext, type SecureContext } from 'node:tls'
import {
  CertificateDirectory,
  keyStoreName,
  trustStoreName,
} from '../certificates/certificate-directory.ts'
import { connectCommand, tlsLines } from '../certificates/tls-instructions.ts'
import { loopback } from './port-choice.ts'

const clientName = 'admin'

function directoryIn(folder: string): string {
  return join(folder, 'tls')
}

/**
 * Issues the certificates that are missing or about to expire.
 * @returns the credentials with which a client connects
 * @throws CertificateError
 */
export async function ensureCertificates(
  folder: string,
  serverIds: readonly (number | string)[],
): Promise<SecureContext> {
  const directory = await CertificateDirectory.open(directoryIn(folder))
  for (const id of serverIds) await directory.ensureServer(String(id), [loopback, 'localhost'])
  await directory.ensureClient(clientName)
  return createSecureContext(clientCredentials(folder))
}

export function clientCredentials(folder: string): { ca: string[]; cert: string; key: string } {
  const read = (name: string): string => readFileSync(join(directoryIn(folder), name), 'utf8')
  const keyStore = read(keyStoreName('client', clientName))
  return { ca: [read(trustStoreName)], cert: keyStore, key: keyStore }
}

export function memberTlsLines(
  folder: string,
  id: number | string,
  hasPeers: boolean,
): readonly string[] {
  return tlsLines(directoryIn(folder), String(id), hasPeers)
}

export function ensembleConnectCommand(folder: string, servers: string): string {
  return connectCommand(servers, directoryIn(folder), clientName)
}
