/** Lets a command-line client use the stores and names that Apache's Java client uses. */
import type { SecureContextOptions } from 'node:tls'
import type { Anchor } from '@quorate/client/node/certificates/anchor'
import type { TlsConfig } from '@quorate/config/security/tls-config'

export type TlsClientSettings = Partial<
  Pick<TlsConfig, 'keyStore' | 'trustStore' | 'protocols' | 'cipherSuites'>
>

/**
 * Reads the stores once and returns options for `tls.connect`. Without a trust store, Node's public CAs verify the server.
 * @param warn receives a sentence for each part of a store that is not used
 * @throws ConfigError that names the file and the cause
 */
export async function readTlsClientOptions(
  settings: TlsClientSettings,
  warn: (message: string) => void = () => {},
): Promise<SecureContextOptions> {
  const { identityOptions } = await import('@quorate/client/node/certificates/identities')
  const { chooseCiphers } = await import('./cipher-suites.ts')
  const { readStoreFile, withFile } = await import('./credential-files.ts')
  const { anchorsOf, currentIdentity, readIdentities } = await import('./load-credentials.ts')
  const options: SecureContextOptions = {
    ...chooseCiphers({ ...settings, prefix: 'ssl.' }).options,
  }
  let anchors: readonly Anchor[] = []
  if (settings.trustStore !== undefined) {
    const file = await readStoreFile('ssl.trustStore', settings.trustStore)
    anchors = await withFile(file, () => anchorsOf(file, warn))
    options.ca = anchors.map(({ pem }) => pem)
    options.allowPartialTrustChain = true
  }
  if (settings.keyStore !== undefined) {
    const file = await readStoreFile('ssl.keyStore', settings.keyStore)
    const identity = await withFile(file, async () =>
      currentIdentity('client', (await readIdentities(file, warn)).identities),
    )
    Object.assign(
      options,
      identityOptions(
        identity,
        anchors.map(({ certificate }) => certificate),
      ),
    )
  }
  return options
}
