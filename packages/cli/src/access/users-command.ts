/** `quorate users` and its subcommands. */
import { withStraysNamed } from '@quorate/admin/v1/client/stray-characters'
import { fstatSync, rmSync } from 'node:fs'
import type { AccessRequest } from '@quorate/admin/v1/client/access-change'
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import type { AccessChange } from '@quorate/admin/v1/contract/access'
import { reasonOf } from '@quorate/data-tools/reporting'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { generatePassword } from '@quorate/server/secrets/administrator'
import { type Command, defineListingGroup } from '../arguments/command.ts'
import { duration } from '../arguments/duration.ts'
import type { Values } from '../arguments/syntax.ts'
import { PrivateFile } from '../backup/private-file.ts'
import { callApi } from '../connection/admin-api.ts'
import { unusableFile } from '../connection/connection-error.ts'
import { readPassword } from '../connection/security-sources.ts'
import { alignedLines } from '../status/columns.ts'
import {
  type Call,
  change,
  print,
  printEffect,
  printResult,
  review,
  subcommand,
} from './access-command.ts'

const passwordOption = {
  'password-file': {
    value: 'FILE',
    help: 'a file whose first line is the password (default: generate a password, and print it once)',
  },
  'save-password': {
    value: 'FILE',
    help: 'write the generated password to this new, private file instead',
  },
} as const
const endOption = {
  'end-sessions': {
    help: 'also end the sessions of the disconnected clients, which deletes their ephemeral nodes',
  },
} as const

const list = subcommand({
  name: 'users list',
  isReadOnly: true,
  summary: 'show the users and the revoked identities',
  description: 'Lists the users with their roles, and the revoked identities.',
  example: '--server zk1:2181',
  async run(call) {
    const { users, revocations } = await callApi(call.server, 'GET /v1/access')
    const rows = users.map((it) => [it.name, it.roles.join(',') || null, it.oldPasswordUntil])
    const head = ['USER', 'ROLES', 'OLD PASSWORD UNTIL']
    print(call, { users, revocations }, [
      ...(rows.length > 0 ? alignedLines([head, ...rows]) : ['There are no users.']),
      ...(revocations.length > 0
        ? ['', 'REVOKED', ...revocations.map(withStraysNamed).map(printableText)]
        : []),
    ])
  },
})

const add = subcommand({
  name: 'users add',
  summary: 'add a user',
  description: `Adds a user, and lifts any revocation of its name. Clients log in with the digest
scheme or SASL DIGEST-MD5. Connected clients that use this name with another password are
disconnected.`,
  operands: ['NAME'],
  options: {
    ...passwordOption,
    role: { value: 'ROLE', multiple: true, help: 'a role of the user' },
  },
  example: 'orders --password-file orders.txt',
  check: (_, files) => checkPasswordFiles(files),
  run: (call, [name], { role, ...files }) =>
    setPassword(call, files, (password) => ({
      route: 'POST /v1/access/users',
      body: { name: name!, password, roles: [...role] },
    })),
})

const rotate = subcommand({
  name: 'users rotate',
  summary: "change a user's password",
  description: `Changes a password. When the old password expires, the clients that use it are
disconnected. Digest ACLs with the hash of an earlier password still match the user. To
expire the old password early, run the command again with the new one in --password-file.`,
  operands: ['NAME'],
  options: {
    ...passwordOption,
    'keep-old': {
      value: 'DURATION',
      default: '0',
      read: duration({ minMs: 0, maxMs: 365 * 86_400_000 }),
      help: 'how long the old password stays valid, such as 1h',
    },
  },
  example: 'orders --keep-old 1h',
  check: (_, files) => checkPasswordFiles(files),
  run: (call, [name], { 'keep-old': keepOldMs, ...files }) =>
    setPassword(call, files, (password) => ({
      route: 'PATCH /v1/access/users',
      body: { name: name!, rotation: { password, keepOldMs } },
    })),
})

const roles = subcommand({
  name: 'users roles',
  summary: "replace a user's roles",
  description: 'Replaces the roles of a user. Give at least one ROLE, or --none.',
  operands: ['NAME', '[ROLE...]'],
  options: { none: { help: 'remove all roles of the user' } },
  example: 'orders readers',
  check([, ...names], { none }) {
    // An unset variable leaves no ROLE, and must not take the user's access away.
    if (names.length === 0 && !none) throw new Error('Give a ROLE, or --none to remove all roles')
    if (names.length > 0 && none) throw new Error('Give a ROLE or --none, but not both')
  },
  run: (call, [name, ...names]) =>
    change(call, { route: 'PATCH /v1/access/users', body: { name: name!, roles: names } }),
})

const remove = subcommand({
  name: 'users remove',
  summary: 'delete a user and its grants, and revoke its name',
  description: 'Deletes a user and its grants, revokes its name, and disconnects its clients.',
  operands: ['NAME'],
  options: endOption,
  example: 'orders --end-sessions',
  run: (call, [name], { 'end-sessions': endSessions }) =>
    change(call, { route: 'DELETE /v1/access/users', query: { name: name!, endSessions } }),
})

const revoke = subcommand({
  name: 'users revoke',
  summary: 'disconnect an identity, and refuse its logins',
  description: `Disconnects the clients of SUBJECT and refuses their logins, even if grants are not
enforced. The grants of SUBJECT are kept. SUBJECT is the name of a user, x509:SUBJECT or
sasl:PRINCIPAL. Give the whole name, as "quorate top" shows it.`,
  operands: ['SUBJECT'],
  options: endOption,
  example: 'x509:CN=orders,O=Example',
  run: (call, [subject], { 'end-sessions': endSessions }) =>
    change(call, { route: 'PUT /v1/access/revocations', body: { subject: subject!, endSessions } }),
})

const restore = subcommand({
  name: 'users restore',
  summary: 'lift a revocation',
  description: 'Lets a revoked identity log in again. It does not bring back a removed user.',
  operands: ['SUBJECT'],
  example: 'x509:CN=orders,O=Example',
  run: (call, [subject]) =>
    change(call, { route: 'DELETE /v1/access/revocations', query: { subject: subject! } }),
})

export const run: Command = defineListingGroup({
  name: 'users',
  description:
    'Manages users and revocations. Needs an administrator. The default command is list.',
  examples: ['add orders --digest-user admin', 'rotate orders --keep-old 1h --digest-user admin'],
  commands: { list, add, rotate, roles, remove, revoke, restore },
})

function checkPasswordFiles(files: Values<typeof passwordOption>): void {
  if (files['password-file'] !== undefined && files['save-password'] !== undefined)
    throw new Error('Give --password-file or --save-password, but not both')
}

/** A password is generated here and not by the server, so that a lost reply does not lose it. */
async function setPassword(
  call: Call,
  { 'password-file': file, 'save-password': savedFile }: Values<typeof passwordOption>,
  requestOf: (password: string) => AccessRequest,
): Promise<number | void> {
  const { warn } = call.messages
  const password =
    file === undefined ? generatePassword() : readPassword('password-file', file, warn)
  if (password === '')
    throw unusableFile(`The first line of ${file} (--password-file) is empty.`, undefined)
  const wanted = requestOf(password)
  if (file !== undefined) return change(call, wanted)
  const exitCode = await review(call, wanted)
  if (exitCode !== undefined) return exitCode
  if (savedFile !== undefined) savePassword(savedFile, password)
  let answer: AccessChange
  try {
    answer = await callApi(call.server, wanted.route, wanted)
  } catch (error) {
    if (!(error as ApiError).mayHaveApplied) {
      if (savedFile !== undefined) rmSync(savedFile, { force: true })
    } else if (savedFile !== undefined)
      warn(
        `The password in ${savedFile} may have been set. Repeat the command with --password-file.`,
      )
    else if (printPassword(call, { password }))
      warn('This password may have been set. Save it, and repeat the command with --password-file.')
    throw error
  }
  if (savedFile !== undefined) return printResult(call, answer)
  const isPrinted = printPassword(call, { ...answer, password })
  warn(answer.message)
  printEffect(call, answer)
  return isPrinted ? 0 : 1
}

/** Never replaces a file, which may hold the only copy of the password that clients use. */
function savePassword(path: string, password: string): void {
  const file = PrivateFile.beside(path)
  try {
    file.write(`${password}\n`)
    file.publish(path)
  } finally {
    file.close()
  }
}

/** Unlike other output, it must not vanish in a closed pipe. */
function printPassword(
  { isJson, output, messages }: Call,
  answer: { readonly password: string },
): boolean {
  try {
    output.line(isJson ? printableJson(answer) : answer.password)
    output.flush()
    const target = fstatSync(1)
    if (target.isFile() && (target.mode & 0o004) !== 0)
      messages.warn('Every user can read the file that this password went to. Use --save-password.')
    return true
  } catch (error) {
    messages.warn(
      `Cannot print the generated password: ${reasonOf(error)}. Run "quorate users rotate".`,
    )
    return false
  }
}
