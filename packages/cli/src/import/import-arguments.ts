/** The arguments of `quorate import`. */
import { type Existing, existingChoices } from '@quorate/data-tools/subtree/import-advice'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { checkInputName } from '../backup/piped-input.ts'
import { aclOption } from '../connection/acl-option.ts'
import {
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
} from '../connection/tool-session.ts'
import { conflictExitCode } from './plan-report.ts'
import { writeLimitOptions, type WriteLimits, writeLimitsOf } from './write-limits.ts'

export interface ImportArguments extends SessionArguments, WriteLimits {
  readonly file: string
  /** If undefined, the exported path is used. */
  readonly to: string | undefined
  readonly existing: Existing
  readonly writesAcls: boolean
  readonly isDryRun: boolean
}

export const importSyntax: Syntax<ImportArguments> = defineSyntax({
  name: 'import',
  usage: ['FILE [options]'],
  description: `Creates the nodes in a file from "quorate export", which may be gzipped. "-"
reads standard input, through a temporary file in TMPDIR. The whole file is
validated before anything is written. The import is one transaction if it fits,
and never deletes a node or lowers a sequence counter.`,
  operandsMax: 1,
  options: {
    to: { value: 'PATH', help: 'the new path of the exported subtree (default: as exported)' },
    existing: {
      value: 'CHOICE',
      choices: existingChoices,
      default: 'fail',
      help: 'for nodes that exist: fail, skip or overwrite',
    },
    acl: aclOption(
      'the ACL of all imported nodes and missing parents, in place of those in the file',
    ),
    'without-acls': {
      help: 'ignore the ACLs in the file; without --acl, new nodes are open to all',
    },
    ...writeLimitOptions,
    'dry-run': {
      help: 'validate the file and list the nodes that differ, without values; write nothing',
    },
    ...sessionOptions,
  },
  examples: ['app.json --to /app-copy --server zk1:2181'],
  exitCodes: {
    0: 'the import is complete',
    1: 'it failed',
    [conflictExitCode]: 'another client created or deleted a node meanwhile',
  },
  parse(values, [file = ''], { given }): ImportArguments {
    if (file === '') throw new Error('Name one file to import, or "-" for standard input')
    checkInputName(file)
    return {
      ...sessionArgumentsOf(values, given),
      file,
      to: values.to === undefined ? undefined : checkedPath('path', values.to),
      existing: values.existing,
      writesAcls: !values['without-acls'],
      ...writeLimitsOf(values),
      isDryRun: values['dry-run'],
    }
  },
})
