/** The results that differ from a release on purpose. One that can affect a working script also belongs on the upgrade page. */
import { absent, type Correction } from './differences.ts'

const team = 'owner:31,writer:15,writer2:15,reader:1'
const restored = { asIn: '0.5.0' } as const

export const corrections: readonly Correction[] = [
  {
    reason: 'The shell applied a part of an invalid ACL, and reported success.',
    releases: ['0.5.0'],
    results: [
      [/^exit shell create \/acl\/bad-/, '1'],
      [/^(node|acl) \/acl\/bad-/, absent],
    ],
  },
  {
    reason: 'A repeated --acl dropped the entries of all but the last.',
    releases: ['0.5.0'],
    results: [[/^acl \/acl\/repeated$/, 'world:anyone:1,ip:127.0.0.1:16']],
  },
  {
    reason: 'An imported queue put new items before the old ones, because its counter was lost.',
    releases: ['0.5.0'],
    results: [
      [/^json export \/app \.nodes\.0\.sequence$/, '5'],
      [/^json writer: export .* \.nodes\.0\.sequence$/, '3'],
      [/^json create \/imported\/jobs\/.* \.path$/, '"/imported/jobs/job-0000000042"'],
      [/^(node|acl) \/imported\/jobs\/job-0+(1|42)$/, { asIn: '0.6.0' }],
    ],
  },
  {
    reason: 'An export and an import lost the versions of nodes.',
    releases: ['0.5.0', '0.6.0', '0.7.0'],
    results: [
      [/^json .*export .* \.version$/, '3'],
      [/^json .*export .* \.nodes\.\d\.version$/, '1'],
      [/^node \/copies\/team\/value$/, 'persistent v1 "two"'],
    ],
  },
  {
    reason: 'A limit on a path with a wildcard was stored, and never matched.',
    releases: ['0.5.0'],
    results: [
      [/^exit super: limits (set|remove) --path \/app\/\*/, '1'],
      [/^node \/zookeeper\/cluster\/limits$/, { asIn: '0.6.0' }],
    ],
  },
  {
    reason: 'A client certificate came from a new CA, which no server trusted.',
    releases: ['0.5.0'],
    results: [[/^exit certificates --client first$/, '1']],
  },
  {
    reason:
      'The history of a private configuration and the child of a private TTL node were open to all.',
    releases: ['0.5.0'],
    results: [
      [/^recipe config-of-\w+ history as outsider$/, 'NoAuth'],
      [/^acl \/recipes\/config-of-\w+\/history/, team],
      [/^recipe persistentTtlNode as (owner|writer)/, `["${team}"]`],
    ],
  },
  {
    reason: '--acl refused a list that ends with a comma.',
    releases: ['0.5.0', '0.6.0'],
    results: [
      [/^exit create \/acl\/option /, '0'],
      [/^node \/acl\/option$/, 'persistent v0 "x"'],
      [/^acl \/acl\/option$/, 'world:anyone:1'],
    ],
  },
  {
    reason: 'The shell refused an ACL with empty entries or padding.',
    releases: ['0.6.0'],
    results: [[/^(exit shell \w+|node|acl) \/acl(\/commas|\/padded)?( |$)/, restored]],
  },
  {
    reason: 'An import mistook a time in a name for a sequence number.',
    releases: ['0.6.0'],
    results: [
      [/ \/imported\/runs\/next-/, restored],
      [/ \/imported\/events\/next-/, restored],
    ],
  },
  {
    reason: "A writer without ADMIN locked the other users out of a configuration's history.",
    releases: ['0.6.0'],
    results: [
      [/^recipe config-of-.* as (owner|writer|reader)/, restored],
      [/^node \/recipes\/config-of-/, restored],
      [/^acl \/recipes\/config-of-\w+-deleted/, absent],
      [/^acl \/recipes\/config-of-\w+\/history/, team],
    ],
  },
  {
    reason: 'A TTL node removed a reader that an operator had added.',
    releases: ['0.6.0'],
    results: [[/^recipe resumed persistentTtlNode as reader$/, 'after']],
  },
  {
    reason: 'The status did not say how far back an undo reaches.',
    releases: ['0.5.0', '0.6.0'],
    results: [[/^json status --json \.undoFromMs$/, 'number']],
  },
]
