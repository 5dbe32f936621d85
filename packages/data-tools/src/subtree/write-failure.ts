/** Words the failure of a plan's writes. */
import { ZooKeeperError } from '@quorate/client'
import { hasCode } from '@quorate/client/zookeeper-error'
import { counted, reasonOf } from '../reporting.ts'
import { SubtreeError } from './subtree-error.ts'
import type { SubtreeWriter } from './subtree-writer.ts'

export interface FailureWords {
  readonly code: 'IMPORT_INCOMPLETE' | 'APPLY_FAILED'
  /** The subject of a sentence, such as "The import". */
  readonly subject: string
  readonly remedy: string
  readonly conflictRemedy: string
}

/** What another client has done, if a conditional write fails with the code. */
const eventByCode: Readonly<Record<string, string>> = {
  BadVersion: 'has been changed',
  NodeExists: 'has been created',
  NoNode: 'or its parent has been deleted',
  NotEmpty: 'has got a new child',
  NoChildrenForEphemerals: 'has got an ephemeral parent',
}

/** The client's messages for these codes name its methods and options. */
const causeByCode: Readonly<Record<string, string>> = {
  NoAuth: 'you lack a permission or a grant for it (NoAuth)',
  InvalidACL: 'its ACL has an unknown scheme or an invalid ID, or needs a login (InvalidACL)',
  RequestTooLarge: "the value is too long for the server's jute.maxbuffer (RequestTooLarge)",
}

export function writeFailure(writer: SubtreeWriter, words: FailureWords): SubtreeError {
  const { failure, unsecuredPaths } = writer
  const { path, code = '' } = failure instanceof ZooKeeperError ? failure : {}
  const event = eventByCode[code]
  const parts = [
    event === undefined
      ? `${words.subject} failed${path === undefined ? '' : ` at ${path}`}: ${causeByCode[code] ?? reasonOf(failure)}.`
      : `${path} ${event} since it was compared.`,
    outcomeOf(writer),
    hasCode(failure, 'Unimplemented') && 'TTL nodes need extendedTypesEnabled=true on the server.',
    unsecuredPaths.length > 0 &&
      `The final ACL is missing on ${counted(unsecuredPaths.length, 'node')}, such as ${unsecuredPaths[0]}.`,
    event === undefined ? words.remedy : words.conflictRemedy,
  ]
  const message = parts.filter(Boolean).join(' ')
  return new SubtreeError(event === undefined ? words.code : 'SUBTREE_CHANGED', message, failure)
}

function outcomeOf({ failure, countByAction, createdAncestor, isAtomic }: SubtreeWriter): string {
  const { create, update, delete: deleted } = countByAction
  const isUnknown = failure instanceof ZooKeeperError && failure.applied === 'unknown'
  const hasWritten = create + update + deleted > 0 || createdAncestor !== undefined
  if (!hasWritten && !isUnknown) return 'Nothing was written.'
  if (!hasWritten && isAtomic) return 'Either all of it was written, or nothing.'
  const deletes = deleted > 0 ? `, and deleted ${deleted}` : ''
  return `It has created ${isUnknown ? 'at least ' : ''}${counted(create, 'node')} and changed ${update}${deletes}.`
}
