/**
 * Reads JAAS login configuration files, in Java's grammar:
 *
 *     Section { module.Class flag option="value" ...; ... };
 *
 * An error names the file and the line, and never quotes the file's text.
 */
import { readFileSync, statSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { delimiter, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { decodeText } from '@quorate/config/sources/text-encoding'
import { jaasError, type JaasToken, jaasTokens, type Suspect } from './jaas-tokens.ts'

/** One login module of a JAAS section. */
export interface JaasModule {
  /** The Java class, such as `org.apache.zookeeper.server.auth.DigestLoginModule`. */
  readonly className: string
  readonly flag: 'required' | 'requisite' | 'sufficient' | 'optional'
  /** The values have their escapes and properties resolved. They may be passwords. */
  readonly options: ReadonlyMap<string, string>
  readonly line: number
}

/** A named section of a JAAS file, such as `Server` or `Client`. It has at least one module. */
export interface JaasSection {
  readonly name: string
  readonly modules: readonly JaasModule[]
  readonly path: string
  readonly line: number
}

/** A parsed JAAS file. As in Java, a section without modules counts as absent. */
export interface JaasFile {
  readonly path: string
  readonly sections: ReadonlyMap<string, JaasSection>
  /** Sentences about lines that are probably not read as they were meant, such as pasted ones. They never quote the file. */
  readonly warnings: readonly string[]
}

/** The Java system properties that `${name}` in a value refers to. */
export type JaasProperties = Readonly<Record<string, string>>

export const fileBytesMax: number = 4 * 1_048_576
const warningsMax = 20
const flags = ['required', 'requisite', 'sufficient', 'optional'] as const

/**
 * Reads and parses a JAAS file.
 * @param location the value of `java.security.auth.login.config`: a path or a `file:` URL, optionally after `=`
 * @throws ConfigError CONFIG_UNREADABLE
 */
export function readJaasFile(location: string, properties: JaasProperties = {}): JaasFile {
  let path = location.replace(/^=/, '')
  let text: string
  try {
    path = expanded(path, properties) ?? path
    if (path.startsWith('file:')) path = path[5] === '/' ? fileURLToPath(path) : path.slice(5)
    const stats = statSync(path)
    if (!stats.isFile()) throw new Error('it is not a regular file')
    if (stats.size > fileBytesMax) throw new Error('it is larger than 4 MiB')
    text = decodeText(readFileSync(path))
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw new ConfigError(
      'CONFIG_UNREADABLE',
      `Cannot read the JAAS file ${path}: ${code === 'ENOENT' ? 'it does not exist' : message}. Correct or remove java.security.auth.login.config.`,
      { cause },
    )
  }
  return parseJaas(text, path, properties)
}

/**
 * Parses the text of a JAAS file.
 * @param path names the file in errors
 * @throws ConfigError CONFIG_UNREADABLE
 */
export function parseJaas(text: string, path: string, properties: JaasProperties = {}): JaasFile {
  const clauseByLine = new Map<number, string>()
  const suspect: Suspect = (line, clause) => {
    if (!clauseByLine.has(line)) clauseByLine.set(line, clause)
  }
  const suspects = () => [...clauseByLine].toSorted(([a], [b]) => a - b).slice(0, warningsMax)
  try {
    const file = new JaasParser(jaasTokens(text, path, suspect), path, properties, suspect).file()
    const warnings = suspects().map(
      ([line, clause]) => `JAAS file ${path} line ${line}: ${clause}.`,
    )
    return { ...file, warnings }
  } catch (error) {
    // A stray character is the likely cause of a syntax error, which may show only in a later line.
    for (const [line, clause] of suspects().slice(0, 3))
      (error as Error).message += ` In line ${line}, ${clause}.`
    throw error
  }
}

/**
 * Returns a section that must exist.
 * @throws ConfigError CONFIG_KEY_MISSING
 */
export function jaasSection(file: JaasFile, name: string): JaasSection {
  const section = file.sections.get(name)
  if (section !== undefined) return section
  const names = [...file.sections.keys()]
  const found = names.length === 0 ? 'It has no sections' : `Its sections are: ${names.join(', ')}`
  throw new ConfigError(
    'CONFIG_KEY_MISSING',
    `The JAAS file ${file.path} has no section "${name}". ${found}. Add the section, or correct its name.`,
  )
}

/** Returns the section's `Krb5LoginModule`. A section that has one uses GSSAPI, and any other uses DIGEST-MD5. */
export function kerberosModuleOf(section: JaasSection): JaasModule | undefined {
  return section.modules.find(({ className }) => className.endsWith('.Krb5LoginModule'))
}

class JaasParser {
  readonly #tokens: readonly JaasToken[]
  readonly #path: string
  readonly #properties: JaasProperties
  readonly #suspect: Suspect
  #position = 0

  constructor(
    tokens: readonly JaasToken[],
    path: string,
    properties: JaasProperties,
    suspect: Suspect,
  ) {
    this.#tokens = tokens
    this.#suspect = suspect
    this.#path = path
    this.#properties = properties
  }

  file(): Omit<JaasFile, 'warnings'> {
    const sections = new Map<string, JaasSection>()
    while (this.#next.kind !== 'end') {
      const section = this.#section()
      const earlier = sections.get(section.name)
      if (earlier !== undefined) {
        const problem = `this section has the same name as the one in line ${earlier.line}. Merge them.`
        throw jaasError(this.#path, section.line, problem)
      }
      sections.set(section.name, section)
    }
    const filled = [...sections].filter(([, { modules }]) => modules.length > 0)
    return { path: this.#path, sections: new Map(filled) }
  }

  get #next(): JaasToken {
    return this.#tokens[this.#position]!
  }

  #section(): JaasSection {
    const { text: name, line } = this.#text('the name of a section')
    this.#expect('{', 'after the name of the section')
    const modules: JaasModule[] = []
    while (!this.#accept('}')) modules.push(this.#module())
    this.#expect(';', 'after the "}" of the section')
    return { name, modules, path: this.#path, line }
  }

  #module(): JaasModule {
    const { text: className, line } = this.#text('the class of a login module, or "}"')
    const flag = flags.find((one) => one === this.#next.text.toLowerCase())
    if (flag === undefined) throw this.#unexpected(`one of ${flags.join(', ')} after the class`)
    this.#position++
    const options = new Map<string, string>()
    while (!this.#accept(';')) {
      const option = this.#text('an option, or ";" after the last option')
      const name = option.text
      if (options.has(name))
        this.#suspect(option.line, 'an option replaces an earlier one of the same name. Remove one')
      else if (/^\s*user[_.-]/i.test(name) && !name.startsWith('user_'))
        this.#suspect(option.line, 'an option defines no user unless it starts with exactly user_')
      this.#expect('=', 'after the name of the option')
      options.set(name, this.#value())
    }
    return { className, flag, options, line }
  }

  #value(): string {
    const { text, line } = this.#text('a value in double quotes')
    const value = expanded(text, this.#properties)
    if (value !== undefined && (value !== '' || text === '')) return value
    const problem =
      'a value refers to a ${property} that is not set or is empty. Set it with -D in the JVM flags.'
    throw jaasError(this.#path, line, problem)
  }

  #text(expected: string): JaasToken {
    const token = this.#next
    if (token.kind !== 'word' && token.kind !== 'string') throw this.#unexpected(expected)
    this.#position++
    return token
  }

  #accept(symbol: string): boolean {
    const isFound = this.#next.kind === 'symbol' && this.#next.text === symbol
    if (isFound) this.#position++
    return isFound
  }

  #expect(symbol: string, where: string): void {
    if (!this.#accept(symbol)) throw this.#unexpected(`"${symbol}" ${where}`)
  }

  #unexpected(expected: string): ConfigError {
    const { kind, line } = this.#next
    const ending = kind === 'end' ? ', but the file ends' : ''
    return jaasError(this.#path, line, `expected ${expected}${ending}.`)
  }
}

/** Replaces each `${name}`, and leaves `${{text}}` and an unclosed `${` as they are. Undefined if a property is not set. */
function expanded(text: string, properties: JaasProperties): string | undefined {
  let isComplete = true
  const pattern = /\$\{(?:\{[^]*?(?:\}\}|$)|([^}]*)\}|[^}]*$)/g
  const result = text.replaceAll(pattern, (all, name: string | undefined) => {
    if (name === undefined) return all
    const value = Object.hasOwn(properties, name) ? properties[name] : builtInProperty(name)
    if (value === undefined) isComplete = false
    return value ?? ''
  })
  return isComplete ? result : undefined
}

/** The properties that every JVM defines and that have a meaning without one. */
function builtInProperty(name: string): string | undefined {
  switch (name) {
    case '/':
    case 'file.separator':
      return sep
    case 'path.separator':
      return delimiter
    case 'user.home':
      return homedir()
    case 'user.dir':
      return process.cwd()
    case 'user.name':
      return process.env['USER'] ?? process.env['LOGNAME']
    case 'java.io.tmpdir':
      return tmpdir()
    default:
      return undefined
  }
}
