/** The servers and client options that `INTEROP_MIRROR` selects, as in `INTEROP_MIRROR=raft,rocksdb,partitions,tls,seed=2`. */
import type { TlsOptions } from '@quorate/client'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { consensusEngines, consensusLine } from '../../harness/consensus.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { partitionSettings } from '../partitions/partitioned-ensemble.ts'
import { storedMode } from '../storage/ballast.ts'

export interface MirrorMode {
  readonly seed: number
  readonly killCount: number
  readonly isPartitioned: boolean
  readonly configuration: readonly string[]
  readonly clientOptions: { readonly tls?: TlsOptions }
  readonly commandFlags: readonly string[]
}

/** Snapshots and purges are frequent, and a member that is more than 500 transactions behind gets a snapshot. */
const common = [
  'tickTime=500',
  'snapCount=1000',
  'snapshotSizeFactor=-1',
  'autopurge.purgeInterval=1s',
]

/** @throws Error for an unknown word */
export function mirrorMode(text: string = process.env['INTEROP_MIRROR'] ?? 'zab'): MirrorMode {
  const words = text.split(',')
  const known = [...consensusEngines, 'rocksdb', 'partitions', 'tls']
  const unknown = words.find((word) => !known.includes(word) && !/^(?:seed|kills)=\d+$/.test(word))
  if (unknown !== undefined)
    throw new Error(
      `INTEROP_MIRROR has "${unknown}"; expected ${known.join(', ')}, seed=N or kills=N`,
    )
  const isPartitioned = words.includes('partitions')
  const mode = {
    seed: Number(/seed=(\d+)/.exec(text)?.[1] ?? 1),
    killCount: Number(/kills=(\d+)/.exec(text)?.[1] ?? 50),
    isPartitioned,
    configuration: [
      ...common,
      consensusLine(consensusEngines.find((engine) => words.includes(engine))),
      ...(words.includes('rocksdb') ? storedMode : []),
      ...(isPartitioned ? [...partitionSettings].map((setting) => setting.join('=')) : []),
    ],
    clientOptions: {},
    commandFlags: [],
  }
  return words.includes('tls') ? overTls(mode) : mode
}

/** The client port also accepts plaintext, for the harness's four-letter words. */
function overTls(mode: MirrorMode): MirrorMode {
  const authority = new CertificateAuthority(scratchDirectory('mirror'))
  const { cert, key, store } = authority.issue('mirror')
  const stores = ['ssl.', 'ssl.quorum.'].flatMap((prefix) => [
    `${prefix}keyStore.location=${store}`,
    `${prefix}trustStore.location=${authority.cert}`,
  ])
  const switches = ['sslQuorum=true', 'client.portUnification=true']
  return {
    ...mode,
    configuration: [...mode.configuration, ...switches, ...stores],
    clientOptions: { tls: { ca: authority.cert, cert, key } },
    commandFlags: ['--tls-ca', authority.cert, '--tls-cert', store],
  }
}
