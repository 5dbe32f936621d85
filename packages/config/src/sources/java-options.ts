/** Collects system properties from every place where the start scripts of ZooKeeper and Kafka, and the JVM itself, look for them. */
import { dirname, join, resolve } from 'node:path'
import { ConfigError, type ConfigNotice, describeSource } from '../problems/config-problem.ts'
import {
  type OptionWord,
  parseJvmFlags,
  propertyOf,
  splitArgumentFile,
  splitOptions,
  type SystemProperty,
} from './jvm-flags.ts'
import { shownName } from '../problems/secrets.ts'
import type { ReadFile } from './config-text.ts'
import { EnvironmentFiles } from './environment-files.ts'
import { type JvmOption, monitoringNotices } from './java-monitoring.ts'
import { unknownText } from './shell-syntax.ts'
import type { UnevaluatedOption } from './unevaluated-options.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface FoundProperty extends SystemProperty {
  /** Whether it is written in JVMFLAGS or SERVER_JVMFLAGS of the server's own environment. */
  readonly isDirect: boolean
  /** Why Apache ZooKeeper would not see this value, if it would not. */
  readonly apacheIgnores: string | undefined
}

export interface JavaOptions {
  /** In ascending order of precedence. */
  readonly properties: readonly FoundProperty[]
  /** Those in JVMFLAGS or SERVER_JVMFLAGS of the process that are lost because an environment file replaces the variable. */
  readonly discarded: readonly SystemProperty[]
  readonly unevaluated: readonly UnevaluatedOption[]
  readonly notices: readonly ConfigNotice[]
}

/**
 * The variables in the order in which they reach the JVM, each with the program that splits it into options. The JVM removes quotes;
 * a start script does not. ZooKeeper's and Kafka's scripts never run together, so ZooKeeper's variables are placed last.
 */
const splitters = {
  JAVA_TOOL_OPTIONS: 'jvm',
  JDK_JAVA_OPTIONS: 'jvm',
  JAVA_OPTS: 'script',
  KAFKA_HEAP_OPTS: 'script',
  KAFKA_JVM_PERFORMANCE_OPTS: 'script',
  KAFKA_GC_LOG_OPTS: 'script',
  KAFKA_JMX_OPTS: 'script',
  KAFKA_LOG4J_OPTS: 'script',
  KAFKA_OPTS: 'script',
  EXTRA_ARGS: 'script',
  SERVER_JVMFLAGS: 'script',
  JVMFLAGS: 'script',
  ZOOMAIN: 'script',
  _JAVA_OPTIONS: 'jvm',
} as const

type OptionVariable = keyof typeof splitters

export const optionVariables = Object.keys(splitters) as readonly OptionVariable[]
const directVariables = optionVariables.filter((name) => name.endsWith('JVMFLAGS'))

/** The entry points of container images turn these variables into a zoo.cfg or a JAAS file. */
const imageVariable =
  /^(?:ZOO_(?:MY_ID|SERVER_ID|SERVERS|CFG_EXTRA|4LW_\w+|ENABLE_\w*AUTH|TLS_\w+_ENABLE|DATA_(?:LOG_)?DIR|TICK_TIME)|ZOOKEEPER_(?:SERVER_ID|SERVERS|CLIENT_PORT|TICK_TIME|AUTH_PROVIDER_\w+))$/

/** @param configFile undefined if there is no zoo.cfg; no environment file is read then */
export function findJavaOptions(
  environment: Environment,
  configFile: string | undefined,
  readFile: ReadFile,
): JavaOptions {
  const entries = Object.entries(environment)
  const variables = new Map(entries.filter((it): it is [string, string] => it[1] !== undefined))
  const files = new EnvironmentFiles(variables, optionVariables, readFile)
  if (configFile !== undefined) {
    const { ZOOCFGDIR: named = '' } = environment
    const own = dirname(configFile)
    const directories = named === '' || resolve(named) === resolve(own) ? [own] : [named, own]
    for (const directory of directories) {
      variables.set('ZOOCFGDIR', directory)
      for (const path of environmentFilesIn(directory)) files.read(path)
    }
  }
  const finder = new PropertyFinder(environment, files, readFile)
  const properties = finder.find()
  const monitoring = monitoringNotices([...conditionalOptions(files), ...finder.options], variables)
  return {
    properties,
    discarded: directVariables
      .flatMap((variable) => parseJvmFlags(environment[variable] ?? '', variable))
      .filter(
        ({ name, value }) => !properties.some((it) => it.name === name && it.value === value),
      ),
    unevaluated: files.unevaluated,
    notices: [...files.notices, ...finder.notices, ...imageNotices(environment), ...monitoring],
  }
}

/** JMX is often turned on under a condition, so that only the server opens its port. */
function conditionalOptions({ conditionalAssignments }: EnvironmentFiles): readonly JvmOption[] {
  return conditionalAssignments
    .filter(({ variable }) => variable !== 'CLIENT_JVMFLAGS')
    .flatMap(({ variable, value, source }) => {
      const origin = `${variable} in ${describeSource(source)}`
      return splitOptions(value).map(({ text }) => ({ text, origin }))
    })
}

/** Debian's package reads `environment` and then its defaults file; zkEnv.sh reads the other two. */
function environmentFilesIn(directory: string): readonly string[] {
  const debianDefaults =
    resolve(directory) === '/etc/zookeeper/conf' ? ['/etc/default/zookeeper'] : []
  const [debian, ...apache] = ['environment', 'zookeeper-env.sh', 'java.env'].map((name) =>
    join(directory, name),
  )
  return [debian!, ...debianDefaults, ...apache]
}

function imageNotices(environment: Environment): readonly ConfigNotice[] {
  const names = Object.keys(environment).filter((name) => imageVariable.test(name))
  if (names.length === 0) return []
  const message = `The server does not read the variables of ZooKeeper container images: ${names.toSorted().join(', ')}. Put these settings in zoo.cfg. The default command of Quorate's image accepts them.`
  return [{ level: 'warn', code: 'CONFIG_SOURCE_SKIPPED', message }]
}

class PropertyFinder {
  readonly notices: ConfigNotice[] = []
  /** Every option that {@link find} has seen, whether or not it is a property. */
  readonly options: JvmOption[] = []
  readonly #environment: Environment
  readonly #files: EnvironmentFiles
  readonly #readFile: ReadFile

  constructor(environment: Environment, files: EnvironmentFiles, readFile: ReadFile) {
    this.#environment = environment
    this.#files = files
    this.#readFile = readFile
  }

  find(): readonly FoundProperty[] {
    return optionVariables.flatMap((variable) => [
      ...(variable === 'SERVER_JVMFLAGS' ? this.#autocreate() : []),
      ...this.#propertiesOf(variable),
    ])
  }

  /** zkServer.sh turns this variable into a property. */
  #autocreate(): readonly FoundProperty[] {
    const origin = 'ZOO_DATADIR_AUTOCREATE_DISABLE'
    if ((this.#files.variables.get(origin) ?? '') === '') return []
    const name = 'zookeeper.datadir.autocreate'
    return [{ name, value: 'false', origin, isDirect: false, apacheIgnores: undefined }]
  }

  #propertiesOf(variable: OptionVariable): readonly FoundProperty[] {
    const assigned = splitOptions(this.#files.variables.get(variable) ?? '')
    const ofProcess = splitOptions(this.#environment[variable] ?? '')
    const inherited = new Set(ofProcess.map(({ text }) => text))
    // A command in the assigned value may pass the process's options on, so it is no evidence that they are replaced.
    const hasCommand =
      directVariables.includes(variable) &&
      assigned.some(({ text }) => text.startsWith(unknownText))
    const passedOn = ofProcess.filter(({ text }) => !assigned.some((it) => it.text === text))
    const words = hasCommand ? [...passedOn, ...assigned] : assigned
    const origins = this.#originsOf(variable)
    return words.flatMap((word, at) => {
      const isInherited = inherited.has(word.text)
      const origin = isInherited
        ? variable
        : (origins.get(word.text) ?? `${variable} in an environment file`)
      this.options.push({ text: word.text, origin })
      if (!this.#isUsable(word.text, words[at - 1]?.text, origin)) return []
      const property = propertyOf(word.text, origin)
      if (property === undefined) return this.#propertiesInFile(word.text, origin)
      const keepsQuotes = word.isQuoted && splitters[variable] === 'script'
      return {
        ...property,
        isDirect: isInherited && directVariables.includes(variable),
        apacheIgnores:
          keepsQuotes && isDangerous(property)
            ? 'its start script does not remove the quotes'
            : undefined,
      }
    })
  }

  /** Maps each option to the assignment that introduced it. */
  #originsOf(variable: string): ReadonlyMap<string, string> {
    const origins = new Map<string, string>()
    for (const { variable: name, value, source } of this.#files.assignments.toReversed()) {
      if (name !== variable) continue
      for (const { text } of splitOptions(value))
        origins.set(text, `${variable} in ${describeSource(source)}`)
    }
    return origins
  }

  /** A word that is not a property may be the second half of a password, so it is never shown. */
  #isUsable(word: string, previous: string | undefined, origin: string): boolean {
    if (word.includes(unknownText)) {
      const name = /^-D([\w.-]+)=/.exec(word)?.[1]
      const subject = name === undefined ? 'an option' : `-D${shownName(name)}`
      this.#warn(
        `${origin}: ${subject} is ignored, because its value depends on a command or a condition. Write the value literally.`,
      )
      return false
    }
    const isProperty = word.startsWith('-D')
    const isMistyped = !isProperty && /^\W*[Dd]?(?:zookeeper|jute)\.[\w.]+=/.test(word)
    const isStray = previous?.startsWith('-D') === true && !/^[-@]|^org\.apache\./.test(word)
    if (!isMistyped && !isStray) return true
    this.#warn(
      `${origin}: a word that is not a Java option is ignored. Write each setting as -Dname=value, without spaces.`,
    )
    return false
  }

  #propertiesInFile(word: string, origin: string): readonly FoundProperty[] {
    const path = /^(?:@(?!@)|-XX:VMOptionsFile=)(.+)$/.exec(word)?.[1]
    if (path === undefined) return []
    let words: readonly OptionWord[] | undefined
    try {
      const content = this.#readFile(path)
      if (content !== undefined)
        words = word[0] === '@' ? splitArgumentFile(content) : splitOptions(content)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
    }
    if (words === undefined) {
      this.#warn(`${origin}: the option file ${path} cannot be read. Its settings are ignored.`)
      return []
    }
    const fileOrigin = `${path}, named in ${origin}`
    for (const { text } of words) this.options.push({ text, origin: fileOrigin })
    return words
      .flatMap(({ text }) => propertyOf(text, fileOrigin) ?? [])
      .map((property) => ({ ...property, isDirect: false, apacheIgnores: undefined }))
  }

  #warn(message: string): void {
    this.notices.push({ level: 'warn', code: 'CONFIG_SOURCE_SKIPPED', message })
  }
}

/** Whether the property can grant access or give up durability. */
function isDangerous({ name }: SystemProperty): boolean {
  return /\.(?:skipACL|forceSync|superDigest)$/.test(name)
}
