/** The nodes that a stream or a history covers, and where they lie. */
import { ChangeScope } from '@quorate/protocol/client/change-records'
import { isValidPath } from '@quorate/protocol/client/path'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { UnitPatterns } from '../../model/unit-patterns.ts'

export interface Subject {
  readonly path: string
  /** A ChangeScope. */
  readonly scope: number
  /** The unit that has all of the nodes. */
  readonly unit: string | undefined
  /** Whether the nodes may lie in any group. */
  readonly isAboveUnits: boolean
}

/** @returns undefined if the path or the scope is invalid */
export function subjectOf(
  patterns: UnitPatterns,
  path: string,
  scope: number,
): Subject | undefined {
  const bytes = utf8Encode(path)
  if (!isValidPath(bytes, 0, bytes.length) || scope < 0 || scope > ChangeScope.subtree)
    return undefined
  const isAboveUnits =
    scope === ChangeScope.children
      ? patterns.isParentOfUnits(path)
      : scope === ChangeScope.subtree && patterns.isAboveUnits(path)
  return { path, scope, unit: patterns.unitOf(path), isAboveUnits }
}
