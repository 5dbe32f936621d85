/**
 * Checks the options that an untyped caller passes, against a table of rules.
 *
 * 1. A value that its rule does not accept is refused.
 * 2. An unknown name only causes a warning, because a working program may pass an object with further keys. So does a number or `false` in
 *    place of the options, which `paths.map(get)` and `isWanted && options` produce.
 * 3. A check of valid options allocates nothing, because every call makes one.
 */
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import { kindOf } from '../codecs/value-kind.ts'
import type { World } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The valid values of one option. Undefined is always valid. */
export interface Rule {
  /** Completes the sentence "The option must be …". */
  readonly expected: string
  accepts(value: unknown): boolean
}

/** The compiler requires a rule for each option of the type. */
export type Rules<Options> = Readonly<Record<keyof Options, Rule>>

type Reporter = Pick<World, 'warn'>

/** The names that other clients use, and the options that they may stand for, the likeliest first. */
const optionsByForeignName: ReadonlyMap<string, readonly string[]> = new Map([
  ['acls', ['acl']],
  ['acl', ['defaultAcl']],
  ['makepath', ['createParents']],
  ['recursive', ['createParents']],
  ['rejectUnauthorized', ['ca']],
  ['sequence', ['sequential']],
  ['sessionTimeout', ['timeout']],
  ['sessionTimeoutMs', ['timeout']],
  ['timeout', ['deadlineMs']],
  ['timeoutMs', ['timeout', 'deadlineMs']],
  ['watcher', ['watch', 'listener']],
])

const chrootAdvice = 'Append the path to the connect string, as in host:2181/app.'
const plaintextAdvice = 'Use "tls". Without it, data and passwords are sent unencrypted.'

/** For the names whose replacement needs more than another name. */
const adviceByForeignName: ReadonlyMap<string, string> = new Map([
  ['chroot', chrootAdvice],
  ['namespace', chrootAdvice],
  ['secure', plaintextAdvice],
  ['ssl', plaintextAdvice],
])

/** A name with more typing errors is probably another word. */
const editsMax = 2
/** Limits the memory if a program passes data as options. */
const findingsMax = 1_000
const nameLengthMax = 64

const findingsByReporter = new WeakMap<NonNullable<World['warn']>, Set<string>>()

/** The options of one kind of call. */
export class OptionTable<Options> {
  readonly #ruleByName: ReadonlyMap<string, Rule>

  constructor(rules: Rules<NoInfer<Options>>) {
    this.#ruleByName = new Map(Object.entries<Rule>(rules))
  }

  /**
   * @param subject what takes the options, such as `create`
   * @returns the error that refuses the options, if any
   */
  problemOf(options: Options, subject: string, world: Reporter): ZooKeeperError | undefined {
    if (typeof options === 'number' || options === false) {
      const finding = `The argument in place of the options of ${subject} is a ${typeof options}`
      warnOnce(world, finding, () => this.#listing())
      return undefined
    }
    if (typeof options !== 'object' || options === null || Array.isArray(options))
      return this.#notAnObject(options, subject)
    for (const name in options) {
      const value: unknown = options[name]
      if (value === undefined) continue
      const rule = this.#ruleByName.get(name)
      if (rule === undefined) {
        if (Object.hasOwn(options, name)) this.#warnOfUnknown(name, subject, world)
      } else if (!rule.accepts(value)) return refusedOption(name, rule.expected, value)
    }
    return undefined
  }

  /** @throws ZooKeeperError BadArguments */
  check(options: Options, subject: string, world: Reporter): void {
    const problem = this.problemOf(options, subject, world)
    if (problem !== undefined) throw problem
  }

  #notAnObject(found: unknown, subject: string): ZooKeeperError {
    const message = `The options of ${subject} must be an object, but are ${kindOf(found)}. ${this.#adviceForArgument(found)}`
    return new ZooKeeperError('BadArguments', { message })
  }

  #adviceForArgument(found: unknown): string {
    if (Array.isArray(found) && this.#ruleByName.has('acl')) return 'Pass an ACL as { acl }.'
    if (typeof found !== 'function') return this.#listing()
    const name = ['watch', 'listener'].find((it) => this.#ruleByName.has(it))
    const advice = 'The call takes no callback, so use its result.'
    return name === undefined ? advice : `Pass a watcher as { ${name} }. ${advice}`
  }

  /** An object such as a Stat has many names that resemble no option. Only the first of them is reported. */
  #warnOfUnknown(name: string, subject: string, world: Reporter): void {
    const finding = `The option ${quotedName(name)} of ${subject} is unknown`
    if (!isFirst(world, finding)) return
    const advice = this.#adviceForName(name)
    if (advice !== undefined) warnOfIgnored(world, finding, advice)
    else if (isFirst(world, subject)) warnOfIgnored(world, finding, this.#listing())
  }

  #adviceForName(name: string): string | undefined {
    const names = [...this.#ruleByName.keys()]
    const meant =
      optionsByForeignName.get(name)?.find((it) => names.includes(it)) ??
      (adviceByForeignName.has(name) ? undefined : nearestWord(name, names, editsMax))
    return meant === undefined ? adviceByForeignName.get(name) : `Use "${meant}".`
  }

  #listing(): string {
    return `The options are ${[...this.#ruleByName.keys()].join(', ')}.`
  }
}

/** Reports an ignored name, unless this process has done so before. @param finding the start of a sentence */
export function warnOnce(world: Reporter, finding: string, advice: () => string): void {
  if (isFirst(world, finding)) warnOfIgnored(world, finding, advice())
}

function isFirst({ warn }: Reporter, finding: string): boolean {
  if (warn === undefined) return false
  let findings = findingsByReporter.get(warn)
  if (findings === undefined) findingsByReporter.set(warn, (findings = new Set()))
  if (findings.has(finding) || findings.size >= findingsMax) return false
  findings.add(finding)
  return true
}

function warnOfIgnored(world: Reporter, finding: string, advice: string): void {
  const message = `${finding}, and has no effect. ${advice}`
  world.warn?.(new ZooKeeperError('BadArguments', { message }))
}

export function quotedName(name: unknown): string {
  return JSON.stringify(String(name).slice(0, nameLengthMax))
}

/** The message does not quote text, which may be a secret. */
export function refusedOption(name: string, expected: string, found: unknown): ZooKeeperError {
  return new ZooKeeperError('BadArguments', {
    message: `The option ${name} must be ${expected}, but is ${describe(found)}.`,
  })
}

function describe(value: unknown): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : kindOf(value)
}

/** Null stands for the default, as in a settings file. */
export function ofType(type: 'boolean' | 'function' | 'number' | 'string'): Rule {
  return {
    expected: type === 'boolean' ? 'true or false' : `a ${type}`,
    accepts: (value) => typeof value === type || value === null,
  }
}

/** Null stands for the default, as in a settings file. */
export function oneOf(...choices: readonly string[]): Rule {
  return {
    expected: `one of ${choices.map((it) => `'${it}'`).join(', ')}`,
    accepts: (value) => choices.includes(value as string) || value === null,
  }
}

/** For an option whose user reports a better error, such as one with the node's path. */
export const checkedOnUse: Rule = { expected: 'valid', accepts: () => true }
