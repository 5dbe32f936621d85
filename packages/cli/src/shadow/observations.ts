/** What a shadow has seen so far. The lists are bounded, and hold paths but neither values nor the identities in ACLs. */

export interface Difference {
  readonly kind: 'digest' | 'existence' | 'data' | 'acl' | 'children'
  readonly path: string
  /** In hexadecimal: the transaction whose digest differs, or the last one before the read. */
  readonly zxid: string
  readonly message: string
}

/** Something to attend to before a migration. */
export interface Finding {
  readonly code: string
  readonly message: string
}

/** The most differences of one kind, and the most findings with one code. */
export const listedMax = 50

export class Observations {
  readonly counts = {
    /** Applied, whether or not they had a digest to compare. */
    transactions: 0,
    digests: 0,
    reads: 0,
    readsDenied: 0,
    /** They failed, or raced with a write. */
    readsSkipped: 0,
    nodes: 0,
    leaderChanges: 0,
    snapshots: 0,
  }
  readonly differences: Difference[] = []
  readonly findings: Finding[] = []
  isTruncated = false
  readonly #subjectsByGroup = new Map<string, Set<string>>()
  readonly #announce: (text: string) => void

  constructor(announce: (text: string) => void) {
    this.#announce = announce
  }

  /** Records the first difference of its kind for each path. */
  differ(difference: Difference): void {
    if (!this.#admits(difference.kind, difference.path)) return
    this.differences.push(difference)
    this.#announce(`Difference: ${differenceText(difference)}`)
  }

  /** Records the first finding with its code for each subject. */
  note(finding: Finding, subject = ''): void {
    if (this.#admits(finding.code, subject)) this.findings.push(finding)
  }

  #admits(group: string, subject: string): boolean {
    const subjects = this.#subjectsByGroup.get(group) ?? new Set()
    if (subjects.has(subject)) return false
    const isFull = subjects.size >= listedMax
    if (isFull) this.isTruncated = true
    else this.#subjectsByGroup.set(group, subjects.add(subject))
    return !isFull
  }
}

export function differenceText({ path, zxid, message }: Difference): string {
  return `${path} at zxid ${zxid}: ${message}`
}
