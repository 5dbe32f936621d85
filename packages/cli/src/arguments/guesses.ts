/** Names the right command for a typo, or for a command of zkCli, zkServer.sh, etcdctl, consul or a Unix shell. A guess is never run. */
import { existsSync } from 'node:fs'
import { nearestWord } from '@quorate/protocol/platform/nearest-word'

type Guess = readonly [typed: string, commandLine: string, inShell?: string]

const shellOnly =
  'addWatch config delquota getAcl getAllChildrenNumber getEphemerals listquota reconfig setAcl setquota sync whoami'
const commandLineOnly =
  'accept-loss apply backup bench certificates completion convert debug drain du elect ensemble export grants import jobs leave limits lock locks log partitions recover register reload restore server sessions shadow simulate snapshot status test-servers top transfer-leader undo users'

/** `|` separates alternatives. The longest match wins. Each command also stands for itself where it does not exist. */
// prettier-ignore
export const guesses: readonly Guess[] = [
  ['put|write|update|setData|kv put', 'quorate set --create PATH VALUE', 'create PATH VALUE|set PATH VALUE'],
  ['cat|read|getData|kv get', 'quorate get PATH', 'get PATH'],
  ['kv', 'quorate get PATH|quorate ls PATH', 'get PATH|ls PATH'],
  ['mkdir|mk|touch|add', 'quorate create PATH', 'create PATH'],
  ['rm|del|remove|rmdir|kv delete', 'quorate delete PATH', 'delete PATH'],
  ['rmr|deleteall|rm -r|rm -rf', 'quorate delete --recursive PATH', 'deleteall PATH'],
  ['list|dir|ll|ls2|children|getChildren', 'quorate ls PATH', 'ls PATH'],
  ['tree|find', 'quorate ls --recursive PATH', 'ls -R PATH'],
  ['exists', 'quorate stat PATH', 'stat PATH'],
  ['watch', 'quorate watch PATH', 'addWatch PATH'],
  ['txn', 'quorate set --if-version N PATH VALUE', 'set -v N PATH VALUE'],
  ['lease', 'quorate lock PATH|quorate create --ttl DURATION PATH', 'create -e PATH'],
  ['session|cons|clients|connections|lease list', 'quorate sessions'],
  ['unlock|release', 'quorate locks|quorate delete NODE'],
  ['kv export|cp|make-mirror', 'quorate export PATH'],
  ['kv import', 'quorate import FILE'],
  ['acl', 'quorate shell getAcl PATH|quorate grants list', 'getAcl PATH'],
  ['addauth|login', 'quorate shell --digest-user NAME', 'addauth digest USER:PASSWORD'],
  ['cli|zkCli|zkCli.sh|connect|close|quit|exit|redo|printwatches|removewatches', 'quorate shell', 'help'],
  ['leader|member|members|peers|cluster|endpoint|health|info|alarm|operator|ruok|srvr|mntr|server status', 'quorate status'],
  ['member add|join', 'quorate server --join HOST:PORT'],
  ['member remove|force-leave|operator raft remove-peer', 'quorate leave --id ID'],
  ['member update|member promote', 'quorate shell reconfig', 'reconfig'],
  ['move-leader|operator raft transfer-leader', 'quorate transfer-leader'],
  ['maint', 'quorate drain|quorate register PATH --disable ID'],
  ['services|service|catalog|deregister', 'quorate register PATH --port N|quorate register PATH --list'],
  ['monitor', 'quorate top|journalctl -fu quorate'],
  ['logs', 'journalctl -u quorate|quorate log DATADIR'],
  ['start|start-foreground|run|serve|agent|server start|server start-foreground', 'quorate server ZOO.CFG|systemctl start quorate'],
  ['stop|server stop', 'systemctl stop quorate|kill PID'],
  ['restart|server restart', 'systemctl restart quorate'],
  ['validate|print-cmd|check', 'quorate server ZOO.CFG --check'],
  ['check perf|benchmark', 'quorate bench load'],
  ['save|snapshot save', 'quorate backup FILE'],
  ['snapshot restore', 'quorate restore BACKUP DATADIR'],
  ['snapshot status|snapshot inspect', 'quorate snapshot --verify FILE'],
  ['user|users ls|users get', 'quorate users list'],
  ['user add|users create', 'quorate users add NAME'],
  ['user passwd|users passwd', 'quorate users rotate NAME'],
  ['user delete|users delete|users rm', 'quorate users remove NAME'],
  ['role|user grant-role', 'quorate users roles NAME ROLE|quorate grants add SUBJECT PATH'],
  ['auth', 'quorate grants mode'],
  ['grants delete|grants rm|grants revoke', 'quorate grants remove SUBJECT PATH'],
  ['limits delete|limits rm', 'quorate limits remove'],
  ['tls|cert|certs', 'quorate certificates HOST'],
  ['compact|compaction|defrag|purge', 'quorate server ZOO.CFG --set autopurge.purgeInterval=HOURS'],
  ...shellOnly.split(' ').map((name): Guess => [name, `quorate shell ${name}`, name]),
  ...commandLineOnly.split(' ').map((name): Guess => [name, `quorate ${name}`]),
]

/** The options of other tools, with their counterparts. */
// prettier-ignore
export const optionByGuess: ReadonlyMap<string, string> = new Map(Object.entries({
  endpoints: 'server', 'http-addr': 'server', host: 'server', 'command-timeout': 'timeout', 'write-out': 'json', format: 'json',
  cacert: 'tls-ca', cert: 'tls-cert', key: 'tls-key', user: 'digest-user', prefix: 'recursive', recurse: 'recursive', R: 'recursive',
}))

/** The commands and options that can lose data, access or a member. */
const destructive =
  /^(?:accept-|apply|convert|del|drain|import|leave|merge|move|reconfig|recover|remove|restore|revoke|rotate|set|undo|commit|force|forget|truncate|yes)/

/** A destructive name is offered only if the word differs from it by one edit, and not in its first letter. */
export function nearMiss(word: string, names: readonly string[]): string | undefined {
  const isTypoOf = (name: string): boolean =>
    name[0] === word[0]?.toLowerCase() && nearestWord(word, [name], 1) !== undefined
  const offered = names.filter((name) => !destructive.test(name) || isTypoOf(name))
  return nearestWord(word, offered, Math.min(3, Math.floor(word.length / 3)))
}

/** @param wordsMin a match must be longer than the name of the existing command that the words start with */
function guessOf(words: readonly string[], wordsMin: number): Guess | undefined {
  for (let count = Math.min(3, words.length); count >= wordsMin; count--) {
    const start = words.slice(0, count).join(' ').toLowerCase()
    const guess = guesses.find(([typed]) => typed.toLowerCase().split('|').includes(start))
    if (guess !== undefined) return guess
  }
  return undefined
}

const quoted = (commands: string): string => `"${commands.replaceAll('|', '" or "')}"`

/**
 * @param parent the command that does not know `words`: empty for `quorate` itself, or a name such as `users` or `shell`
 * @param names the commands that it does know
 */
export function commandHint(
  parent: string,
  words: readonly string[],
  names: readonly string[],
): string | undefined {
  const prefix = parent === '' || parent === 'shell' ? [] : [parent]
  const [, commandLine, inShell] = guessOf([...prefix, ...words], prefix.length + 1) ?? []
  if (commandLine === undefined) {
    const name = nearMiss(words[0] ?? '', names)
    return name && `Did you mean ${name}?`
  }
  if (parent !== 'shell') return `Use ${quoted(commandLine)}.`
  return inShell ? `Use ${quoted(inShell)}.` : `Outside this shell, use ${quoted(commandLine)}.`
}

/** For a command that takes a file. @throws Error if the first argument is a guess, as in `snapshot save`, and no such file exists */
export function refuseGuess(parent: string, [word = '']: readonly string[]): void {
  const hint = commandHint(parent, [word], [])
  if (hint !== undefined && !existsSync(word))
    throw new Error(`"${word}" is neither a command nor a file. ${hint}`)
}
