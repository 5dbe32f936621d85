/** The arguments of `quorate apply`. */
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { checkInputName } from '../backup/piped-input.ts'
import { aclOption } from '../connection/acl-option.ts'
import {
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
} from '../connection/tool-session.ts'
import { conflictExitCode, type ShownValues } from '../import/plan-report.ts'
import { writeLimitOptions, type WriteLimits, writeLimitsOf } from '../import/write-limits.ts'

export interface ApplyArguments extends SessionArguments, WriteLimits {
  readonly source: string
  readonly root: string
  readonly mode: 'write' | 'dry-run' | 'check'
  readonly shownValues: ShownValues
  readonly prunes: boolean
  readonly isForced: boolean
  readonly isJson: boolean
}

export const driftExitCode = 3

export const applySyntax: Syntax<ApplyArguments> = defineSyntax({
  name: 'apply',
  usage: ['DIRECTORY PATH [options]', 'FILE PATH [options]'],
  description: `Makes the subtree at PATH equal to a directory of files, or to a file from
"quorate export" ("-" reads one from standard input). Only the nodes that
differ are written, in one transaction if they fit. A node that somebody changes
meanwhile is a conflict. Existing nodes keep their ACLs.`,
  operandsMax: 2,
  options: {
    'dry-run': { help: 'print the differences, including values; write nothing' },
    check: { help: `as --dry-run, but exit with ${driftExitCode} if there are differences` },
    'show-protected': {
      help: 'with --dry-run or --check, also print the values that not everyone may read',
    },
    prune: {
      help: "delete the nodes that the source lacks, except ephemeral nodes and recipes' own",
    },
    force: { help: 'prune even if the source seems incomplete, or unrelated to the subtree' },
    acl: aclOption("the ACL of new nodes (default: their parent's, or their protected siblings')"),
    json: { help: 'print the result as JSON' },
    ...writeLimitOptions,
    ...sessionOptions,
  },
  examples: [
    './config /app/config --dry-run',
    './config /app/config --prune --server zk1:2181',
    './config /app/config --prune --check',
    'app.json /app',
  ],
  exitCodes: {
    0: 'the subtree equals the source, or the dry run has ended',
    1: 'it failed or was refused',
    [driftExitCode]: 'with --check: the subtree differs',
    [conflictExitCode]: 'another client changed a node meanwhile',
  },
  parse(values, [source = '', path = ''], { given }): ApplyArguments {
    if (source === '' || path === '')
      throw new Error('Name a directory or an export file, and then the path of the subtree')
    if (values.force && !values.prune) throw new Error('--force applies only to --prune')
    checkInputName(source)
    const mode = values.check ? 'check' : values['dry-run'] ? 'dry-run' : 'write'
    const compared = values['show-protected'] ? 'all' : 'public'
    return {
      ...sessionArgumentsOf(values, given),
      ...writeLimitsOf(values),
      source,
      root: checkedPath('path', path),
      mode,
      shownValues: mode === 'write' ? 'none' : compared,
      prunes: values.prune,
      isForced: values.force,
      isJson: values.json,
    }
  },
})
