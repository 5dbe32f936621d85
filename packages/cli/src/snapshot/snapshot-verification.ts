/** Verifies the checksums of a snapshot, the structure of its tree, and its digest, with bounded memory. */
import { zxidInName } from '@quorate/log/snapshot/snapshot-copy'
import type { SnapshotSections } from '@quorate/log/snapshot/snapshot-reader'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { SnapshotCheck } from '@quorate/tree/snapshot/snapshot-check'
import type { DigestHalves } from '@quorate/tree/snapshot/snapshot-image'
import { formatDigest } from '@quorate/tree/store/node-digest'
import { readSnapshotFile } from './snapshot-file.ts'

export interface SnapshotVerification {
  readonly file: string
  /** From the file's name, or else from the zxid that Apache ZooKeeper 3.9 and Quorate write into it. Undefined if neither has one. */
  readonly zxid: Zxid | undefined
  readonly nodeCount: number
  readonly sessionCount: number
  /**
   * `later`: the snapshot is fuzzy and its digest is for a later zxid, so the tree matches it only after the log is replayed to that zxid.
   * `absent`: the file has no digest.
   */
  readonly digest: 'matches' | 'differs' | 'later' | 'absent'
  /** The digest that the file carries, and its zxid. */
  readonly expected: { readonly zxid: Zxid; readonly digest: string } | undefined
  /** The digest of the tree. */
  readonly found: string
}

/** @throws LogError when a checksum does not match, or a server could not load the snapshot */
export function verifySnapshot(file: string): SnapshotVerification {
  const tree = new SnapshotCheck()
  const sections = readSnapshotFile(file, tree)
  const { digest } = sections
  return {
    file,
    zxid: zxidInName(file) ?? sections.lastZxid,
    nodeCount: tree.nodeCount,
    sessionCount: tree.sessionCount,
    digest: judgeDigest(tree.digest, digest, zxidInName(file)),
    expected: digest && { zxid: digest.zxid, digest: formatDigest(digest.halves) },
    found: formatDigest(tree.digest),
  }
}

function judgeDigest(
  found: DigestHalves,
  expected: SnapshotSections['digest'],
  zxid: Zxid | undefined,
): SnapshotVerification['digest'] {
  if (expected === undefined) return 'absent'
  const { high, low } = expected.halves
  if (high === found.high && low === found.low) return 'matches'
  // A renamed file has no known zxid, so it may be a fuzzy snapshot.
  return expected.zxid === zxid ? 'differs' : 'later'
}

export function verificationText(verification: SnapshotVerification): string {
  const { file, zxid, nodeCount, sessionCount } = verification
  const of = zxid === undefined ? '' : `zxid 0x${formatZxid(zxid)}, `
  const counts = `${nodeCount} nodes, ${sessionCount} sessions`
  return `${file}: ${of}${counts}, seals match, ${digestVerdict(verification)}`
}

function digestVerdict({ digest, expected, found }: SnapshotVerification): string {
  if (expected === undefined) return 'no digest'
  if (digest === 'matches') return `digest 0x${found} matches`
  if (digest === 'differs') return `digest 0x${expected.digest} differs from the tree's 0x${found}`
  return `digest of zxid 0x${formatZxid(expected.zxid)}, which can be checked only after replaying the log to that zxid`
}

export function verificationToJson(
  verification: SnapshotVerification,
): Readonly<Record<string, unknown>> {
  const { zxid, expected, found, ...rest } = verification
  return {
    ...rest,
    ...(zxid !== undefined && { zxid: `0x${formatZxid(zxid)}` }),
    ...(expected !== undefined && {
      expectedDigest: `0x${expected.digest}`,
      expectedDigestZxid: `0x${formatZxid(expected.zxid)}`,
    }),
    foundDigest: `0x${found}`,
  }
}
