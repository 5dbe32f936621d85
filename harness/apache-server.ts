/** Apache ZooKeeper as Debian packages it, tuned for a quick start. It is not suitable for benchmarks. */
import { hash } from 'node:crypto'
import { existsSync, linkSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from './child-program.ts'
import { classPath, javaCommand, nettyJars } from './foreign-programs.ts'
import { serverMetrics } from './four-letter-words.ts'
import { installForeignPrograms } from './install.ts'
import { freePorts } from './ports.ts'
import { repositoryRoot } from './repository.ts'
import { runChecked } from './run-program.ts'
import { type ServerKind, type ServerOptions, ServerProcess } from './server-process.ts'

const launcherSource = join(import.meta.dirname, 'ApacheLauncher.java')

/** The manifest of zookeeper.jar names the server's other dependencies. */
const serverJars = [
  ['slf4j-simple', 'zookeeper', 'snappy-java', 'metrics-core', 'commons-cli', ...nettyJars],
  ['server', 'servlet', 'util', 'http', 'io', 'security'].map((part) => `jetty9-${part}`),
  ['servlet-api'],
].flat()

/** The jars of another release, with Jute first: the manifest of a Debian server jar names the installed Jute. */
const otherJars = process.env['INTEROP_APACHE_CLASSPATH']?.split(':')

const logLevels = {
  'org.slf4j.simpleLogger.defaultLogLevel': 'warn',
  // Only these logs show how a learner was synchronised.
  'org.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.Learner': 'info',
  'org.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.LearnerHandler': 'debug',
}

/** Some of Debian's jars use log4j directly, which warns at every start unless it finds settings. */
const log4jSettings = `log4j.rootLogger=WARN, CONSOLE
log4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender
log4j.appender.CONSOLE.layout=org.apache.log4j.SimpleLayout
`

const version = hash('sha256', readFileSync(launcherSource, 'utf8') + log4jSettings)
const cache = join(repositoryRoot, 'node_modules/.cache/apache-launcher', version)
const launcherJar = join(cache, 'launcher.jar')
const classArchive = join(cache, 'classes.jsa')
let built: Promise<void> | undefined

export const apache: ServerKind = {
  name: 'apache',
  prepare: () => (built ??= buildLauncher()),
  command: (file, options) =>
    launcherCommand(`-XX:SharedArchiveFile=${classArchive}`, file, options, otherJars),
}

function launcherCommand(
  archiveFlag: string,
  file: string,
  options: ServerOptions,
  jars: readonly string[] = [],
): Command {
  const { properties, heapMb = 384 } = options
  const args = [
    archiveFlag,
    '-cp',
    [launcherJar, ...jars, classPath(serverJars)].join(':'),
    'ApacheLauncher',
    file,
  ]
  return javaCommand(args, { properties: { ...logLevels, ...properties }, heapMb })
}

export function startApache(options: ServerOptions = {}): Promise<ServerProcess> {
  return ServerProcess.start(apache, options)
}

/**
 * Builds the launcher's jar once for all test processes, with a class data sharing archive that saves about a third of the CPU time of
 * each start. The JVM ignores an archive that does not match the installed JDK and jars.
 */
async function buildLauncher(): Promise<void> {
  installForeignPrograms()
  if (existsSync(classArchive)) return
  mkdirSync(cache, { recursive: true })
  const directory = mkdtempSync(join(cache, 'build-'))
  const classes = join(directory, 'classes')
  const jar = join(directory, 'jar')
  const archive = join(directory, 'archive')
  await runChecked([
    '/usr/bin/javac',
    '-proc:none',
    '-cp',
    classPath(serverJars),
    '-d',
    classes,
    launcherSource,
  ])
  writeFileSync(join(classes, 'log4j.properties'), log4jSettings)
  await runChecked(['/usr/bin/jar', 'cf', jar, '-C', classes, '.'])
  publish(jar, launcherJar)

  // An ensemble of one server loads most of the classes that a larger one needs.
  const [port = 0, quorumPort, electionPort] = await freePorts(3)
  const member = `server.1=127.0.0.1:${quorumPort}:${electionPort};127.0.0.1:${port}`
  const configuration = ['standaloneEnabled=false', 'initLimit=10', 'syncLimit=5', member]
  const recorder: ServerKind = {
    name: 'apache',
    command: (file) => launcherCommand(`-XX:ArchiveClassesAtExit=${archive}`, file, {}),
  }
  await using server = new ServerProcess(recorder, { id: 1, port }, { directory, configuration })
  await server.restart()
  await serverMetrics(port)
  await server.stop(120_000)
  publish(archive, classArchive)
}

/** Another process may be building at the same time. The first file stays, because the archive records the jar's modification time. */
function publish(file: string, target: string): void {
  try {
    linkSync(file, target)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }
}
