/** `quorate grants` and its subcommands. */
import { withStraysNamed } from '@quorate/admin/v1/client/stray-characters'
import type {
  AccessMode,
  AccessReport,
  GrantKey,
  GrantProposal,
} from '@quorate/admin/v1/contract/access'
import { counted } from '@quorate/protocol/platform/message-parts'
import { printableText, shellWord } from '@quorate/log/tools/printable-text'
import { type Command, defineListingGroup } from '../arguments/command.ts'
import { callApi } from '../connection/admin-api.ts'
import { ChrootPaths, warnOfIgnoredChroot } from '../connection/chroot-paths.ts'
import { alignedLines } from '../status/columns.ts'
import { silentMembers } from '../traffic/silent-members.ts'
import { type Call, change, print, subcommand } from './access-command.ts'
import { clientLines } from './impact-lines.ts'

const meaningByMode = {
  off: 'The mode is off: grants have no effect, and refusals are not recorded.',
  report: 'The mode is report: requests without a grant are recorded, but allowed.',
  enforce: 'The mode is enforce: requests without a grant fail.',
}

const list = subcommand({
  name: 'grants list',
  isReadOnly: true,
  summary: 'show the grants and the mode',
  description: 'Lists the grants, and shows whether they are enforced.',
  example: '--server zk1:2181',
  async run(call) {
    const { mode, grants } = await callApi(call.server, 'GET /v1/access')
    const rows = grants.map(({ subject, path, allow }) =>
      [subject, path, allow].map(withStraysNamed),
    )
    const table = alignedLines([['SUBJECT', 'PATH', 'ALLOW'], ...rows])
    const lines = rows.length > 0 ? table : ['There are no grants.']
    print(call, { mode, grants }, [...lines, '', meaningByMode[mode]])
    warnOfIgnoredChroot(call.server.connectString, call.messages)
  },
})

const add = subcommand({
  name: 'grants add',
  summary: 'give a subtree to a subject',
  description: `Gives SUBJECT access to the subtree at PATH, and replaces its earlier grant on that path.
PATH is relative to any chroot. The ACLs of the nodes still apply. SUBJECT is the name of
a user, role:NAME, x509:SUBJECT, sasl:PRINCIPAL, ip:RANGE or everyone.`,
  operands: ['SUBJECT', 'PATH'],
  options: {
    allow: {
      value: 'LEVEL',
      choices: ['read', 'write'],
      help: 'read, or write, which includes read',
    },
  },
  example: 'orders /orders --allow write',
  check(_, { allow }) {
    if (allow === undefined) throw new Error('Give --allow read or --allow write')
  },
  run: (call, operands, { allow }) =>
    change(call, {
      route: 'PUT /v1/access/grants',
      body: { ...keyOf(call, operands), allow: allow! },
    }),
})

const remove = subcommand({
  name: 'grants remove',
  summary: 'remove a grant',
  description: 'Removes a grant. Name it as "quorate grants" lists it, without any chroot.',
  operands: ['SUBJECT', 'PATH'],
  example: 'orders /orders',
  run: (call, operands) =>
    change(call, { route: 'DELETE /v1/access/grants', query: keyOf(call, operands) }),
})

const showOrSetMode = subcommand({
  name: 'grants mode',
  summary: 'show or set whether grants are enforced',
  description: `Shows or sets how servers treat a request without a grant: "off" allows it, "report"
allows and records it, and "enforce" fails it with NoAuth. Passwords and revocations
always apply.`,
  operands: ['[off|report|enforce]'],
  operandChoices: Object.keys(meaningByMode),
  example: 'report',
  check([mode]) {
    if (mode !== undefined && !Object.hasOwn(meaningByMode, mode))
      throw new Error(`Invalid mode "${mode}": expected off, report or enforce`)
  },
  async run(call, [wanted]) {
    if (wanted !== undefined)
      return change(call, { route: 'PUT /v1/access/mode', body: { mode: wanted as AccessMode } })
    const { mode } = await callApi(call.server, 'GET /v1/access')
    return print(call, { mode }, [printableText(mode)])
  },
})

const report = subcommand({
  name: 'grants report',
  isReadOnly: true,
  summary: 'show what lacks a grant, and propose grants',
  description: `Lists the recorded requests, watches and ephemeral nodes that lack a grant, and
proposes commands that would allow them. Review the commands, because any client's
requests can cause a proposal. In the NEED column, "probe" means that a client checked
whether a node exists, and "parent" means that it created an empty node.`,
  example: '--server zk1:2181',
  async run(call) {
    const answer = await callApi(call.server, 'GET /v1/access/report')
    const { mode, refusals, proposals, omittedCount, impact } = answer
    const rows = refusals.map((it) => [
      it.subject,
      it.path,
      it.need,
      it.count,
      it.holds ? `now (${it.holds})` : it.lastAt,
    ])
    const table = alignedLines([['SUBJECT', 'PATH', 'NEED', 'COUNT', 'LAST'], ...rows])
    const lines =
      rows.length > 0
        ? [...table, '', '# Proposed commands', ...commandLines(proposals)]
        : ['There are no refusals.']
    const clients = impact?.clientCount
      ? ['', ...clientLines('Grants are missing for', impact)]
      : []
    print(call, answer, [meaningByMode[mode], ...coverageLines(answer), ...clients, '', ...lines])
    const { warn } = call.messages
    const silent = silentMembers(answer.unaskedServerIds)
    if (silent) warn(`${silent}, so the report may be incomplete.`)
    for (const gap of impact?.gaps ?? []) warn(gap)
    if (omittedCount > 0) warn(`${counted(omittedCount, 'refusal')} did not fit into the report.`)
    warnOfIgnoredChroot(call.server.connectString, call.messages)
  },
})

export const run: Command = defineListingGroup({
  name: 'grants',
  description:
    'Gives subtrees to applications. Needs an administrator. The default command is list.',
  examples: ['add orders /orders --allow write --digest-user admin', 'report --digest-user admin'],
  commands: { list, add, remove, mode: showOrSetMode, report },
})

function keyOf({ server }: Call, [subject, path]: readonly string[]): GrantKey {
  return { subject: subject!, path: new ChrootPaths(server).toServer(path!) }
}

function coverageLines({ coverage = [] }: AccessReport): string[] {
  return coverage.map(({ serverId, since }) =>
    printableText(
      `Server ${serverId}: ${since ? `requests since ${since}, and` : 'only'} what its sessions hold now.`,
    ),
  )
}

function commandLines(proposals: readonly GrantProposal[]): string[] {
  const users = new Set(proposals.flatMap(({ missingUser }) => missingUser ?? []))
  const additions = [...users].flatMap((name) => [
    `# Add this user first, with the password that its clients already use.`,
    `quorate users add ${shellWord(name)} --password-file ${shellWord(`${name}.password`)}`,
  ])
  const grants = proposals.flatMap(({ subject, path, allow, warning, note }) => {
    const command = `quorate grants add ${[subject, path, '--allow', allow].map(shellWord).join(' ')}`
    // The fish shell interprets a backslash before a quote, even within single quotes.
    const isExact = printableText(command) === command && !/\\'/.test(`${subject}'${path}'`)
    if (warning === undefined && isExact) return note ? [`# ${note}`, command] : [command]
    return [
      `# ${warning ?? 'This has special characters. See --json for the exact text.'}`,
      `# ${command}`,
    ]
  })
  return [...additions, ...grants].map(printableText)
}
