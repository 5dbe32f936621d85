/**
 * Evaluates the variable assignments in environment files such as java.env. No command is run, and no condition is evaluated.
 * Messages give line numbers and never quote a line, because these files contain passwords.
 */
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import {
  ConfigError,
  type ConfigNotice,
  describeSource,
  type ValueSource,
} from '../problems/config-problem.ts'
import type { ReadFile } from './config-text.ts'
import {
  expandWord,
  parseShellScript,
  type ShellCommand,
  type ShellVariables,
  unknownText,
} from './shell-syntax.ts'
import { optionsIn, type UnevaluatedOption, UnevaluatedOptions } from './unevaluated-options.ts'

export interface Assignment {
  readonly variable: string
  readonly value: string
  readonly source: ValueSource
}

const assignmentPattern = /^([A-Za-z_]\w*)(\+?)=([^]*)$/
const declarations = new Set(['export', 'declare', 'typeset', 'readonly'])
const blockOpeners = new Set(['if', 'for', 'while', 'until', 'case', 'select', '{'])
const blockClosers = new Set(['fi', 'done', 'esac', '}'])
const blockParts = new Set(['then', 'else', 'elif', 'do', '!'])
/** An option in these commands is only looked at or printed. */
const passiveCommands = new Set(['[', '[[', 'test', 'grep', 'echo', 'logger', ':'])
const valueLengthMax = 1_048_576
const filesMax = 32

export class EnvironmentFiles {
  readonly variables: ShellVariables
  /** The assignments to the option variables, in order. */
  readonly assignments: Assignment[] = []
  /** The assignments to any variable that are ignored because they depend on a condition. */
  readonly conditionalAssignments: Assignment[] = []
  /** The last change of each variable. The value is {@link unknownText} after `unset` and under a condition. */
  readonly changeByVariable: Map<string, Assignment> = new Map()
  readonly notices: ConfigNotice[] = []
  readonly #optionVariables: ReadonlySet<string>
  readonly #readFile: ReadFile
  readonly #unevaluated = new UnevaluatedOptions()
  /** The unexpanded words over which each variable of a `for` loop ranges. */
  readonly #wordsByLoopVariable = new Map<string, readonly string[]>()
  #fileCount = 0

  /** @param optionVariables the variables whose values become settings */
  constructor(variables: ShellVariables, optionVariables: readonly string[], readFile: ReadFile) {
    this.variables = variables
    this.#optionVariables = new Set(optionVariables)
    this.#readFile = readFile
  }

  /** The options that the files may pass to the server, and that are not applied. */
  get unevaluated(): readonly UnevaluatedOption[] {
    return this.#unevaluated.reaching([...this.#optionVariables])
  }

  /**
   * @param isUncertain whether a shell might not read the file. All its commands then count as conditional.
   * @returns whether the file was read
   * @throws ConfigError CONFIG_UNREADABLE if this user may not read a file that a shell would certainly try to read
   */
  read(path: string, { isUncertain = false }: { readonly isUncertain?: boolean } = {}): boolean {
    const text = isUncertain ? ifReadable(() => this.#readFile(path)) : this.#textOf(path)
    if (text === undefined) return false
    this.#fileCount++
    const { commands, unclosedLine } = parseShellScript(text)
    const skippedLines = new Set<number>()
    let depth = 0
    for (const command of commands) {
      let words = command.words[0] === 'function' ? command.words.slice(2) : command.words
      const loop = words.indexOf('for')
      if (loop >= 0) this.#wordsByLoopVariable.set(words[loop + 1] ?? '', words.slice(loop + 3))
      for (; words.length > 0; words = words.slice(1)) {
        if (blockOpeners.has(words[0]!)) depth++
        else if (blockClosers.has(words[0]!)) depth = Math.max(0, depth - 1)
        else if (!blockParts.has(words[0]!)) break
      }
      const isConditional = isUncertain || command.isConditional || depth > 0
      if (!isConditional && (words[0] === 'return' || words[0] === 'exit')) break
      if (this.#evaluate({ ...command, words, isConditional }, path)) continue
      skippedLines.add(command.line)
      this.#noteSkipped({ ...command, words }, path)
    }
    if (skippedLines.size > 0) {
      const lines = `line${skippedLines.size === 1 ? '' : 's'} ${[...skippedLines].slice(0, 20).join(', ')}`
      this.#warn(
        `${path} ${lines}: skipped, because Quorate reads only assignments such as NAME="value" and does not run commands. Check for spaces around "=" and for unquoted values.`,
      )
    }
    if (unclosedLine !== undefined) {
      for (const [at, rest] of text.split(/\r\n?|\n/).entries())
        if (at + 1 >= unclosedLine)
          this.#unevaluated.addLoose(optionsIn(rest, { origin: path, line: at + 1 }))
      this.#warn(
        `${path} line ${unclosedLine}: a quote or bracket is not closed. The rest of the file is ignored.`,
      )
    }
    return true
  }

  #textOf(path: string): string | undefined {
    try {
      return this.#readFile(path)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      const { code } = (error.cause ?? {}) as NodeJS.ErrnoException
      // Such a file is usually closed because it holds security settings, which the user of Apache ZooKeeper could read.
      if (code === 'EACCES') throw error
      // A directory is not an environment file; the start scripts test with -f.
      if (code !== 'EISDIR') this.#warn(`${error.message} Its settings are ignored.`)
      return undefined
    }
  }

  /** @returns whether the command was understood */
  #evaluate({ words, line, isConditional }: ShellCommand, path: string): boolean {
    const [name = 'set', ...rest] = words
    // In Windows' shell, `set` assigns a variable.
    if (name === 'set') return !assignmentPattern.test(unquoteName(rest[0] ?? ''))
    const source = { origin: path, line }
    const isDeclaration = declarations.has(name)
    const operands = isDeclaration ? rest.filter((word) => !/^(-[a-z]+|\w+)$/.test(word)) : words
    const assignments = operands.map((word) =>
      assignmentPattern.exec(isDeclaration ? unquoteName(word) : word),
    )
    if (assignments.every((assignment) => assignment !== null)) {
      for (const assignment of assignments) this.#assign(assignment, source, isConditional)
      return true
    }
    if (name === '.' || name === 'source') return this.#include(rest[0] ?? '', path, isConditional)
    if (isConditional) return false
    if (name === 'unset') for (const variable of rest) this.#unset(variable, source)
    else if (name === ':') for (const word of rest) this.#assignDefaults(word, source)
    else return false
    return true
  }

  #noteSkipped({ words, line, input = '' }: ShellCommand, path: string): void {
    const text = `${words.join(' ')}\n${input}`
    const isPassive = passiveCommands.has(words[0] ?? '') && !/\$\{\w+:?=/.test(text)
    if (isPassive || /\bCLIENT_JVMFLAGS\+?=/.test(text)) return
    this.#unevaluated.addLoose(this.#optionsOf(text, { origin: path, line }))
  }

  /** The options in unexpanded text, in the variables that it refers to, and in the files that its commands may read. */
  #optionsOf(text: string, source: ValueSource): readonly UnevaluatedOption[] {
    const values = (text.match(/(?<=\$\{?)\w+/g) ?? []).map((it) => this.variables.get(it) ?? '')
    const commands = text.match(/\$\([^]*\)|`[^]*`|<\s*\S+|^cat .*/g) ?? []
    const words = commands.flatMap((it) => it.replaceAll(/["']/g, '').split(/[\s<>|;()`]+/))
    const files = words.flatMap((word) => this.#pathsOf(word, source.origin).slice(0, filesMax))
    const contents = files.map((file) => ifReadable(() => this.#readFile(file)) ?? '')
    return [
      ...this.#unevaluated.referencedBy(text),
      ...[text, ...values, ...contents].flatMap((it) => optionsIn(it, source)),
    ]
  }

  /** The files that a word may name. A directory that is relative or unknown, as in `$(dirname "$0")`, is taken for that of the script. */
  #pathsOf(word: string, script: string): readonly string[] {
    const loop = this.#wordsByLoopVariable.get(/^"?\$\{?(\w+)\}?"?$/.exec(word)?.[1] ?? '')
    return (loop ?? [word]).flatMap((each) => {
      const path = expandWord(each, new Map(this.variables))
      const known = path.slice(path.lastIndexOf(unknownText) + 1)
      const place = path.startsWith('/') && known === path ? path : join(dirname(script), known)
      return /[*?]/.test(place) ? globSync(place) : [place]
    })
  }

  #unset(variable: string, source: ValueSource): void {
    this.#unevaluated.assign(variable, [])
    if (this.variables.delete(variable))
      this.changeByVariable.set(variable, { variable, value: unknownText, source })
  }

  /** Evaluates the `${NAME:=value}` expansions in a word. */
  #assignDefaults(word: string, source: ValueSource): void {
    expandWord(word, this.variables)
    for (const variable of word.match(/(?<=\$\{)\w+(?=:?=)/g) ?? []) {
      const value = this.variables.get(variable) ?? unknownText
      this.changeByVariable.set(variable, { variable, value, source })
      this.#track({ variable, value, source }, `$${variable} ${word}`)
    }
  }

  #include(word: string, script: string, isConditional: boolean): boolean {
    const path = expandWord(word, new Map(this.variables))
    const isCertain = !isConditional && !path.includes(unknownText)
    if (isCertain && this.#fileCount < filesMax && this.read(path)) return true
    for (const each of this.#pathsOf(word, script))
      if (this.#fileCount < filesMax) this.read(each, { isUncertain: true })
    return false
  }

  /** Notes the options that a variable may get from a word, if its value is not entirely known. */
  #track({ variable, value, source }: Assignment, word: string): void {
    const options = value.includes(unknownText)
      ? this.#optionsOf(word, source)
      : this.#unevaluated.referencedBy(word)
    // An option that is known, and that the word assigns, is judged by its value and not by the variable in it.
    const known = optionsIn(value, source).filter((it) => it.value !== unknownText)
    const isOpen = (it: UnevaluatedOption): boolean =>
      it.source !== source || !known.some(({ name }) => name === it.name)
    this.#unevaluated.assign(variable, options.filter(isOpen))
  }

  #assign(assignment: RegExpExecArray, source: ValueSource, isConditional: boolean): void {
    const variable = assignment[1]!
    const word = assignment[3]!
    const isOption = this.#optionVariables.has(variable)
    if (isConditional) {
      // An expansion can assign to variables, so it gets a copy.
      const value = expandWord(word, new Map(this.variables)).slice(0, valueLengthMax)
      this.conditionalAssignments.push({ variable, value, source })
      const before = this.#optionsOf(`$${variable}`, source)
      this.#track({ variable, value: word.startsWith('(') ? unknownText : value, source }, word)
      const possible = [...before, ...this.#unevaluated.of([variable]), ...optionsIn(value, source)]
      this.#unevaluated.assign(variable, possible)
      this.changeByVariable.set(variable, { variable, value: unknownText, source })
      if (!isOption) this.variables.set(variable, unknownText)
      else this.#warnOfCondition(variable, word, source)
      return
    }
    const before = assignment[2] === '+' ? (this.variables.get(variable) ?? '') : ''
    const whole = before + (word.startsWith('(') ? unknownText : expandWord(word, this.variables))
    const value = whole.length > valueLengthMax ? unknownText : whole
    this.#track({ variable, value, source }, assignment[2] === '+' ? `$${variable} ${word}` : word)
    this.variables.set(variable, value)
    this.changeByVariable.set(variable, { variable, value, source })
    if (!isOption) return
    this.assignments.push({ variable, value, source })
  }

  #warnOfCondition(variable: string, word: string, source: ValueSource): void {
    const properties = word.match(/(?<=^|[\s"'])-D(?:zookeeper|jute|java\.security)\.[\w.-]+(?==)/g)
    const affected = properties === null ? '' : ` (${properties.join(', ')})`
    this.#warn(
      `${describeSource(source)}: the assignment to ${variable}${affected} is ignored, because it depends on a condition. Make it unconditional, or move its settings to zoo.cfg.`,
    )
  }

  #warn(message: string): void {
    this.notices.push({ level: 'warn', code: 'CONFIG_SOURCE_SKIPPED', message })
  }
}

/** `export "NAME=value"` means `export NAME="value"`. */
function unquoteName(word: string): string {
  return word.replace(/^(["'])(\w+=)/, '$2$1')
}
