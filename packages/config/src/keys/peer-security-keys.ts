/** Keys of TLS and SASL between the members of an ensemble. */
import { type ConfigKey, keysOf, onOff, text } from './config-key.ts'

export const peerSecurityKeys: readonly ConfigKey[] = keysOf(
  'quorum',
  [
    {
      name: 'quorum.auth.enableSasl',
      kind: onOff,
      default: 'false',
      doc: 'Whether this server accepts SASL from other servers.',
    },
    {
      name: 'quorum.auth.serverRequireSasl',
      kind: onOff,
      default: 'false',
      doc: 'Whether this server refuses peers that do not authenticate with SASL.',
    },
    {
      name: 'quorum.auth.learnerRequireSasl',
      kind: onOff,
      default: 'false',
      doc: 'Whether this server authenticates with SASL when it connects to a peer.',
    },
    {
      name: 'quorum.auth.learner.saslLoginContext',
      kind: text('a JAAS section'),
      default: 'QuorumLearner',
      doc: 'JAAS section for the connections that this server opens to peers.',
    },
    {
      name: 'quorum.auth.server.saslLoginContext',
      kind: text('a JAAS section'),
      default: 'QuorumServer',
      doc: 'JAAS section for the connections that this server accepts from peers.',
    },
    {
      name: 'quorum.auth.kerberos.servicePrincipal',
      kind: text('a Kerberos principal'),
      default: 'zkquorum/localhost',
      doc: 'Kerberos principal of the other servers. `_HOST` stands for the host in each peer’s server line.',
    },
    {
      name: 'sslQuorum',
      kind: onOff,
      default: 'false',
      doc: 'Whether connections between servers use TLS, with the `ssl.quorum.*` settings.',
    },
    {
      name: 'portUnification',
      kind: onOff,
      default: 'false',
      doc: 'Whether the peer ports accept both TLS and plaintext, so that TLS can be enabled by rolling restarts.',
    },
    {
      name: 'sslQuorumReloadCertFiles',
      kind: onOff,
      default: 'true',
      doc: 'Whether changed peer certificates are reloaded. The default of Apache ZooKeeper is `false`.',
    },
  ],
  { isOfEnsembles: true, property: 'none' },
)
