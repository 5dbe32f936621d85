/** Command lines for Debian's Java and Python, and for Apache ZooKeeper's shell. */
import { existsSync } from 'node:fs'
import type { Command } from './child-program.ts'
import { installForeignPrograms } from './install.ts'
import { type ProgramResult, runProgram } from './run-program.ts'

/** Other Python installations on the machine do not have Debian's packages. */
export const python = '/usr/bin/python3'

/** The JVMs of tests are short-lived, so start-up time matters more than peak speed. */
export const quickJvm: readonly string[] = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']

/** The manifest of zookeeper.jar does not name these, and TLS needs them. */
export const nettyJars: readonly string[] = [
  'netty-codec',
  'netty-resolver',
  'netty-transport-native-unix-common',
]

/** What Curator's jars need, by their names in Debian. */
const curatorJars = [
  'curator-recipes',
  'curator-x-discovery',
  'curator-framework',
  'curator-client',
  'zookeeper',
  'zookeeper-jute',
  'guava',
  'failureaccess',
  'jackson-core',
  'jackson-databind',
  'jackson-annotations',
  'slf4j-api',
  'slf4j-simple',
  'netty-handler',
  'netty-transport',
  'netty-buffer',
  'netty-common',
  ...nettyJars,
]

/** JUnit 5 with its console, and ZooKeeper's client. */
export const junitJars: readonly string[] = [
  ...['api', 'engine'].map((part) => `junit-jupiter-${part}`),
  ...['commons', 'console', 'engine', 'launcher', 'reporting'].map(
    (part) => `junit-platform-${part}`,
  ),
  'apiguardian-api',
  'opentest4j',
  'picocli',
  'slf4j-nop',
  'zookeeper',
]

export interface JavaOptions {
  /** System properties, without -D. */
  readonly properties?: Readonly<Record<string, string>>
  readonly heapMb?: number
}

/** A class path of the named jars that are installed. */
export function classPath(jars: readonly string[]): string {
  const files = jars.map((jar) => `/usr/share/java/${jar}.jar`)
  return files.filter((file) => existsSync(file)).join(':')
}

/** The class path of Curator and ZooKeeper's client. `installCurator` installs them. */
export function curatorClassPath(): string {
  return classPath(curatorJars)
}

export function propertyFlags(properties: JavaOptions['properties'] = {}): string[] {
  return Object.entries(properties).map(([name, value]) => `-D${name}=${value}`)
}

export function javaCommand(args: readonly string[], options: JavaOptions = {}): Command {
  const { properties, heapMb = 128 } = options
  const flags = [`-Xmx${heapMb}m`, ...quickJvm, ...propertyFlags(properties)]
  return { command: '/usr/bin/java', args: [...flags, ...args] }
}

export function zkCliCommand(args: readonly string[], options: JavaOptions = {}): Command {
  installForeignPrograms()
  const jars = classPath(['slf4j-nop', 'zookeeper', 'commons-cli', ...nettyJars])
  return javaCommand(['-cp', jars, 'org.apache.zookeeper.ZooKeeperMain', ...args], options)
}

/** Runs zkCli with the one command in `args`. */
export function runZkCli(args: readonly string[], options?: JavaOptions): Promise<ProgramResult> {
  return runProgram({ ...zkCliCommand(args, options), timeoutMs: 60_000 })
}

/** Runs zkCli with commands on its standard input. */
export function runZkCliScript(
  address: string,
  commands: readonly string[],
  options?: JavaOptions,
): Promise<ProgramResult> {
  const command = zkCliCommand(['-waitforconnection', '-server', address], options)
  return runProgram({ ...command, input: [...commands, 'quit', ''].join('\n'), timeoutMs: 90_000 })
}

export function runPython(args: readonly string[]): Promise<ProgramResult> {
  installForeignPrograms()
  return runProgram({ command: python, args, timeoutMs: 90_000 })
}
