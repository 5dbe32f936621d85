/** `quorate server`: runs one server in the foreground until it receives a stop signal, or checks its configuration. */
import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import type { AdminOptions, RunningAdmin } from '@quorate/admin/start-admin'
import { ConfigError, type ConfigNotice } from '@quorate/config/problems/config-problem'
import { resolveState, type ServerConfig, usesHttp } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { ExitCode, ServerError } from '@quorate/server/lifecycle/server-error'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { ServerLog } from '@quorate/server/logging/server-log'
import { ConfigReader } from '@quorate/config/reload/config-reader'
import { withServiceDefaults } from '@quorate/config/sources/service-defaults'
import { prepareReload } from '@quorate/server/features/index'
import { ConfigReloader } from '@quorate/server/lifecycle/config-reloader'
import { buildVersion } from '@quorate/server/monitoring/server-version'
import { type Command, defineCommand } from '../arguments/command.ts'
import { failureText } from '../terminal/file-error.ts'
import type { Messages } from '../terminal/messages.ts'
import { type CheckReport, checkReport, warningLines } from './check-report.ts'
import { relativePathWarnings } from './found-data.ts'
import { serveLocalReloads } from './local-reload.ts'
import { type ServerArguments, serverSyntax } from './server-arguments.ts'
import { checkServiceDirectories, currentService } from './service-directories.ts'
import { notifyFailure, notifyReady, writesToJournal } from './systemd.ts'
import { stopSignals } from '../terminal/signals.ts'

/** The delay before the log is opened: long enough to serve a waiting client first, and too short for an operator to notice. */
const logOpensAfterMs = 50
/** How long the process may take to flush the log and exit after everything is closed. */
const endsWithinMs = 5_000

export const run: Command = defineCommand(serverSyntax, work, (error) =>
  error instanceof ConfigError ? ExitCode.invalidInvocation : undefined,
)

/** @returns the exit code, after the server has stopped */
async function work(options: ServerArguments, messages: Messages): Promise<number> {
  const { configFile, flags, checkedUnit } = options
  if (checkedUnit !== undefined)
    return print((await import('./unit-check.ts')).checkUnit(checkedUnit))
  const { environment, unevaluated, notices } = withServiceDefaults(process.env, configFile)
  // Libraries, threads and child processes read the variables here.
  for (const [name, value] of Object.entries(environment))
    if (value !== undefined) process.env[name] ??= value
  let resolved: ReturnType<typeof resolveState>
  try {
    const file = configFile === undefined ? undefined : readConfigFile(configFile)
    const { config, state } = resolveState({ file, environment, unevaluated, flags })
    const found = [...notices, ...state.notices, ...serviceWarnings(config)]
    resolved = { config, state: { ...state, notices: found } }
    if (options.isCheck) return print(await checkReport({ ...resolved.state, config }))
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    error.notices = [...notices, ...error.notices]
    notifyFailure(error.message)
    if (writesToJournal()) return await logRefusal(error)
    process.stderr.write(warningLines(error.notices))
    throw error
  }
  const reader = new ConfigReader({ configFile, environment, flags })
  return await serve(resolved, reader, stopRequest(options.stopsWithStdin), messages)
}

/** @throws ConfigError */
function serviceWarnings(config: ServerConfig): readonly ConfigNotice[] {
  const service = currentService(process.env)
  if (service === undefined) return []
  const relative = service.isOwnService ? relativePathWarnings(config) : []
  return [...checkServiceDirectories(config, service), ...relative]
}

function print({ text, exitCode }: CheckReport): number {
  process.stdout.write(text)
  return exitCode
}

/** The journal would give plain lines on standard error the priority `info`. */
async function logRefusal({ notices, code, message }: ConfigError): Promise<number> {
  const log = new ServerLog('warn', { isJournal: true })
  for (const notice of notices) log.write(notice)
  for (const line of message.split('\n')) log.write({ level: 'fatal', code, message: line })
  await flush(log, ExitCode.invalidInvocation)
  return ExitCode.invalidInvocation
}

async function serve(
  { config, state }: ReturnType<typeof resolveState>,
  reader: ConfigReader,
  asked: Promise<string>,
  { warn }: Messages,
): Promise<number> {
  const { notices, settings } = state
  const log = new ServerLog(config.logLevel, {
    format: config.logFormat,
    isJournal: writesToJournal(),
  })
  const reloader = new ConfigReloader(state, reader, log, prepareReload)
  reloader.follow(({ logLevel }) => log.setLevel(logLevel))
  serveLocalReloads(reloader)
  process.on('SIGQUIT', () => reportQuit(log))
  for (const { level, code, message } of notices) log.write({ level, code, message })
  let running: Running
  try {
    const started = await Promise.race([start({ config, settings, log, reloader }), asked])
    if (typeof started === 'string') return await exitDuringStartup(started, log)
    running = started
  } catch (error) {
    if (!(error instanceof ServerError)) throw error
    log.write({ level: 'fatal', code: error.code, message: error.message })
    notifyFailure(error.message)
    warn(failureText(error))
    await flush(log, error.exitCode)
    return error.exitCode
  }
  // A server that could not start on a full disk has no port yet, and has logged DISK_FULL.
  if (running.server.parts !== undefined) reportServing(running.server, config, log)
  void notifyReady(log)
  setTimeout(() => log.open(), logOpensAfterMs)
  const code = await untilStopped(running, asked, log)
  await flush(log, code)
  return code
}

function reportServing(
  server: RunningServer,
  config: AdminOptions['config'],
  log: ServerLog,
): void {
  const { address, port, securePort } = server
  const secure = securePort === undefined ? '' : ` TLS is on port ${securePort}.`
  const waiting =
    config.ensemble === undefined ? '' : ' Clients are served once a leader is elected.'
  log.write({
    level: 'info',
    code: 'SERVER_SERVING',
    message: `Listening for clients on ${address}:${port} with data in ${config.dataDir}.${secure} The version is ${buildVersion}.${waiting}`,
    fields: {
      version: buildVersion,
      address,
      port,
      ...(securePort !== undefined && { securePort }),
      dataDir: config.dataDir,
      dataLogDir: config.dataLogDir,
    },
  })
}

interface Running {
  readonly server: RunningServer
  readonly admin: RunningAdmin | undefined
}

/** The HTTP ports open first, so that probes are answered while the data loads. */
async function start(options: AdminOptions): Promise<Running> {
  const { config, log, reloader } = options
  const admin = usesHttp(config)
    ? await (await import('@quorate/admin/start-admin')).startAdmin(options)
    : undefined
  try {
    const bound = config.admin && { ...config.admin, boundPort: admin?.port }
    // The operator may start the other servers only after this start has returned.
    const onWaiting = (): void => void notifyReady(log)
    const server = await startServer({
      config: { ...config, admin: bound },
      log,
      reloader,
      onWaiting,
      traceEnvironment: process.env,
    })
    admin?.attach(server)
    return { server, admin }
  } catch (error) {
    await admin?.stop()
    throw error
  }
}

/** Flushes the log, and forces an exit if the process is still running after `endsWithinMs`. */
async function flush(log: ServerLog, exitCode: number): Promise<void> {
  setTimeout(() => exitAtOnce(exitCode), endsWithinMs).unref()
  await log.flush()
}

/**
 * Exits even if threads are blocked in system calls, for example on a log reader that has stalled (such as a pager) or on a DNS lookup.
 * Such threads block a normal exit, and PID 1 in a container cannot kill itself, so the process execs a shell that exits.
 */
function exitAtOnce(exitCode: number): never {
  const shell = '/bin/sh'
  // Some containers have no shell, and a failed execve aborts the process.
  if (existsSync(shell)) process.execve?.(shell, [shell, '-c', `exit ${exitCode}`], {})
  process.exit(exitCode)
}

/**
 * Resolves with the first stop signal. A second SIGINT or SIGTERM, in any combination, ends the process immediately. SIGHUP and the end of
 * standard input never do, because they often accompany another signal.
 *
 * @param stopsWithStdin whether the end of standard input counts as SIGTERM. The supervisor holds the other end of that pipe, and the
 *   operating system closes it however the supervisor exits, so no server is orphaned.
 */
function stopRequest(stopsWithStdin: boolean): Promise<string> {
  return new Promise((resolve) => {
    const stop = (signal: NodeJS.Signals): void => {
      resolve(signal)
      if (signal === 'SIGHUP') return
      for (const next of ['SIGINT', 'SIGTERM'] as const) {
        // The default action also ends a process whose event loop is blocked, but the kernel does not apply it to PID 1.
        if (process.pid === 1) process.on(next, () => exitAtOnce(128 + constants.signals[next]))
        process.off(next, stop)
      }
    }
    for (const signal of stopSignals) process.on(signal, stop)
    if (!stopsWithStdin) return
    const ended = (): void => resolve('SIGTERM')
    process.stdin.once('end', ended).once('error', ended).resume()
    // The pipe must not keep the process alive after the server has stopped. Only pipes and terminals have `unref`.
    if (typeof process.stdin.unref === 'function') process.stdin.unref()
  })
}

/** Operators send SIGQUIT to Apache ZooKeeper to get a thread dump, and do not expect it to stop the server. */
function reportQuit(log: ServerLog): void {
  const message =
    'SIGQUIT was ignored. Quorate has no Java thread dump. To stop the server, send SIGTERM.'
  log.write({ level: 'warn', code: 'SIGNAL_IGNORED', message })
}

/** Exits during startup, as with kill -9. No client is served yet and recovery may take long; the next start recovers as after a crash. */
async function exitDuringStartup(signal: string, log: ServerLog): Promise<never> {
  const message = `Received ${signal} during startup. Stopping.`
  log.write({ level: 'info', code: 'SERVER_STOPPING', message })
  await flush(log, ExitCode.finished)
  exitAtOnce(ExitCode.finished)
}

/** Waits for a signal, a failure or the member's removal; the server has stopped afterwards. */
async function untilStopped(
  { server, admin }: Running,
  asked: Promise<string>,
  log: ServerLog,
): Promise<number> {
  let ended = await Promise.race([asked, server.failure, server.removed ?? asked])
  if (typeof ended === 'string') {
    log.write({ level: 'info', code: 'SERVER_STOPPING', message: `Received ${ended}. Stopping.` })
    // The admin server keeps running meanwhile, so that /readyz reports the drain.
    const drained = server.parts?.views.maintenance.drainForStop()
    ended = (await Promise.race([server.failure, drained])) ?? ended
  }
  await Promise.all([server.stop(), admin?.stop()])
  if (typeof ended === 'object') return ended.exitCode
  log.write({ level: 'info', code: 'SERVER_STOPPED', message: 'The server has stopped.' })
  return ExitCode.finished
}
