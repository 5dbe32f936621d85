/** Whether and how the members of an ensemble use TLS with each other. */
import type { Settings } from '../settings/settings.ts'
import { noticeUnusedTlsKeys, type TlsConfig, tlsConfigOf } from './tls-config.ts'

export interface PeerTlsConfig {
  /** `sslQuorum`: whether outgoing connections use TLS. The ports accept TLS in either case. */
  readonly dialsTls: boolean
  /** `portUnification`: whether the ports also accept plaintext. */
  readonly acceptsPlaintext: boolean
  readonly tls: TlsConfig
}

/**
 * @returns undefined if the peer ports are plaintext only
 * @throws ConfigError
 */
export function peerTlsOf(settings: Settings): PeerTlsConfig | undefined {
  const dialsTls = settings.switch('sslQuorum')
  const acceptsPlaintext = settings.switch('portUnification')
  if (!dialsTls && !acceptsPlaintext) {
    noticeUnusedTlsKeys(settings, 'ssl.quorum.')
    return undefined
  }
  const tls = tlsConfigOf(settings, 'ssl.quorum.')
  const warn = (key: string, consequence: string): void =>
    settings.warn('CONFIG_SAFETY_LOWERED', `${settings.describe(key)} ${consequence}`)
  if (acceptsPlaintext) {
    warn(
      'portUnification',
      'lets peers connect in plaintext, without a certificate. Remove it when all servers run with sslQuorum=true.',
    )
  }
  if (tls.clientAuth !== 'need') {
    warn(
      'ssl.quorum.clientAuth',
      'lets any host act as a server without a certificate. Remove it to require one.',
    )
  }
  return { dialsTls, acceptsPlaintext, tls }
}
