/** The shell: holds one connection at a time and the command history, and runs commands. line-reading.ts reads the input. */
import { ZooKeeper, ZooKeeperError } from '@quorate/client'
import { parseConnectString } from '@quorate/client/connection/connect-string'
import { printableText } from '@quorate/log/tools/printable-text'
import { commandHint } from '../arguments/guesses.ts'
import {
  causeWithCode,
  clientSecurityOf,
  currentDigest,
  denialAdvice,
  failedLoginText,
  rejectedDigestText,
} from '../connection/login.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import type { Client, Command, CommandContext, ShellControl, ShellOutput } from './command.ts'
import { CommandError } from './command-error.ts'
import { CommandHistory } from './command-history.ts'
import { commandsByName, usageText } from './command-table.ts'
import { errorText, loginFailureOf } from './error-text.ts'
import { parseInvocation } from './invocation.ts'
import type { LaunchOptions } from './launch-options.ts'
import { withoutSecret } from './secrets.ts'
import { changeText, promptState, stateText } from './watch-text.ts'
import { isComment, splitWords } from './words.ts'

/** The largest frame of the protocol. The shell leaves all size limits to the server. */
const frameBytesMax = 0x7fff_ffff
/** The smallest `jute.maxbuffer` that is seen in practice. A shorter command is unlikely to have exceeded it. */
const largeCommandBytes = 1024

export interface ShellOptions extends LaunchOptions {
  /** The login and TLS settings. They also apply to the servers of a later `connect` command. */
  readonly security?: ConnectionSecurity
}

export class Shell implements ShellControl, CommandContext {
  printsWatches = true
  readonly output: ShellOutput
  readonly #options: ShellOptions
  /** Whether session state changes are printed like watch events. */
  readonly #printsState: boolean
  readonly history: CommandHistory = new CommandHistory()
  #servers: string
  #client: Client
  #hasQuit = false
  #isAbandoned = false
  #diagnosis: Promise<boolean> | undefined
  #afterEvent: () => void = () => {}
  /** The credentials that the current client has yet to send. They wait for the first command, which opens the connection. */
  #unsentDigest: string | undefined
  #watch: 'once' | 'persistent' | undefined
  readonly #firstEvent = Promise.withResolvers<true>()
  readonly #expiry = Promise.withResolvers<false>()

  constructor(options: ShellOptions, output: ShellOutput, tellsState: boolean) {
    this.#options = options
    this.output = output
    this.#printsState = tellsState
    this.#servers = options.servers
    this.#client = this.#newClient(options.servers)
  }

  get shell(): ShellControl {
    return this
  }

  get hasQuit(): boolean {
    return this.#hasQuit
  }

  /** Whether the user has abandoned the running command. */
  get isAbandoned(): boolean {
    return this.#isAbandoned
  }

  get prompt(): string {
    const state = promptState(this.#client.state, this.#client.isReadOnly)
    return `[zk: ${this.#servers}(${state}) ${this.history.count}] `
  }

  client(): Client {
    const { state } = this.#client
    if (state === 'closed' || state === 'expired') throw new CommandError('Not connected')
    if (this.#unsentDigest) void this.#logIn(this.#client, this.#unsentDigest)
    this.#unsentDigest = undefined
    return this.#client
  }

  /** The kind of watch that the last command has set, if any. */
  get watch(): 'once' | 'persistent' | undefined {
    return this.#watch
  }

  /** Waits while the watch lasts. @returns false if the session has expired */
  watchEnded(): Promise<boolean> {
    const expiry = this.#expiry.promise
    return this.#watch === 'once' ? Promise.race([this.#firstEvent.promise, expiry]) : expiry
  }

  usage(): string {
    return usageText()
  }

  /** Connects without waiting for the first command. */
  start(): void {
    this.#client.connect()
  }

  /** Runs `listener` after each event that was printed, which may have come in the middle of a line. */
  afterEvents(listener: () => void): void {
    this.#afterEvent = listener
  }

  async connect(servers: string = this.#servers): Promise<void> {
    // Create the new client first, so that an invalid connect string leaves the current session open.
    const client = this.#newClient(servers)
    await this.#client.close()
    this.#servers = servers
    this.#client = client
    this.#diagnosis = undefined
    this.start()
  }

  async close(): Promise<void> {
    await this.#client.close()
  }

  /** Closes the client without waiting, so that the running command fails immediately. */
  async abandon(): Promise<void> {
    this.#isAbandoned = true
    await this.#client.close({ deadlineMs: 0 })
  }

  async redo(index: number): Promise<void> {
    const line = this.history.at(index)!
    this.history.replaceLast(line)
    if (!isComment(line)) await this.#run(splitWords(line))
  }

  quit(): void {
    this.#hasQuit = true
  }

  /** Resolves once a session is established. @throws CommandError when that fails or times out */
  async connected(): Promise<void> {
    try {
      await this.client().exists('/', { deadlineMs: this.#options.timeoutMs })
    } catch (error) {
      if (loginFailureOf(error) !== undefined)
        throw new CommandError(errorText(error), { cause: error })
      const detail = (await this.#explainTlsFailure()) ? '' : `\n${String(error)}`
      throw new CommandError(`KeeperErrorCode = ConnectionLoss${detail}`, { cause: error })
    }
  }

  /** Runs a line that was typed; false when it failed. Empty lines and comments do nothing. */
  async executeLine(line: string): Promise<boolean> {
    const words = splitWords(line)
    if (words.length === 0) return true
    // As in zkCli, a comment gets a history number, so that `redo N` refers to the same line in both shells.
    this.history.add(line)
    return isComment(line) || this.execute(words)
  }

  /** Runs one command; false when it failed, after its error was printed. */
  async execute(words: readonly string[]): Promise<boolean> {
    try {
      await this.#run(words)
      return true
    } catch (error) {
      if (error instanceof ZooKeeperError && error.code === 'ConnectionLoss')
        await this.#explainTlsFailure()
      const hasGivenUp =
        error instanceof ZooKeeperError && error.code === 'Closed' && !this.#isAbandoned
      this.output.notice(hasGivenUp ? 'Not connected' : errorText(error) + sizeHint(error, words))
      const { security } = this.#options
      if (security?.digest !== undefined && causeWithCode(error, 'NoAuth'))
        this.output.notice(printableText(denialAdvice(security)))
      return false
    }
  }

  async #run([name = '', ...rest]: readonly string[]): Promise<void> {
    const command = commandsByName.get(name)
    if (command === undefined) {
      this.output.notice(usageText())
      const hint = commandHint('shell', [name, ...rest], [...commandsByName.keys()])
      throw new CommandError(unknownCommandText(name) + (hint ? `\n${hint}` : ''))
    }
    const words = command.takesSecret ? ['--', ...rest.filter((word) => word !== '--')] : rest
    const invocation = parseInvocation(words, command.options ?? {})
    if (invocation.arguments.length < command.argumentsMin)
      throw new CommandError(commandUsage(command))
    await command.run(this, invocation)
    this.#watch = name === 'addWatch' ? 'persistent' : invocation.has('w') ? 'once' : undefined
  }

  #newClient(servers: string): Client {
    const { security = {} } = this.#options
    const client = new ZooKeeper(servers, {
      ...clientSecurityOf(security),
      codec: 'bytes',
      timeout: this.#options.timeoutMs,
      readOnly: this.#options.acceptsReadOnly,
      onExpired: 'end',
      requestBytesMax: frameBytesMax,
      replyBytesMax: frameBytesMax,
    })
    this.#unsentDigest = security.digest
    client.on('change', (change) => {
      this.#tell(changeText(change))
      this.#firstEvent.resolve(true)
    })
    client.on('unreachable', (error) => {
      const text =
        error.code === 'ConnectionLoss' ? error.message : failedLoginText(error, security)
      void this.#reportUnreachable(text)
    })
    client.on('state', ({ state }) => {
      if (state === 'expired') this.#expiry.resolve(false)
      const text = this.#printsState ? stateText(state, client.isReadOnly) : undefined
      if (text !== undefined) this.#tell(text)
    })
    return client
  }

  async #logIn(client: Client, digest: string): Promise<void> {
    try {
      await client.addAuth('digest', () => currentDigest(this.#options.security!)!)
    } catch (error) {
      // The request that follows reports any other failure.
      if (!causeWithCode(error, 'AuthFailed') || loginFailureOf(error)) return
      this.output.notice(printableText(rejectedDigestText(digest)))
      // The client would otherwise reconnect, and run the commands without a login.
      await client.close({ deadlineMs: 0 })
    }
  }

  async #reportUnreachable(message: string): Promise<void> {
    // The client can only guess why a server has closed its connection. A TLS finding replaces that guess.
    const isGuess = message.includes('did not establish a session')
    if (isGuess && (await this.#explainTlsFailure())) return
    // On a terminal, start a new line after the prompt.
    this.output.notice(this.#printsState ? `\n${message}` : message)
    this.#afterEvent()
    await this.#explainTlsFailure()
  }

  /**
   * Runs at most once for each set of servers, and only while none of them has granted a session.
   * @returns whether it has reported a TLS problem, and every server has one
   */
  async #explainTlsFailure(): Promise<boolean> {
    if (this.#client.sessionId !== undefined || this.#isAbandoned) return false
    return await (this.#diagnosis ??= this.#diagnose())
  }

  async #diagnose(): Promise<boolean> {
    const client = this.#client
    const { diagnoseTls } = await import('../connection/tls-diagnosis.ts')
    const { servers } = parseConnectString(this.#servers)
    const findings = await diagnoseTls(servers, this.#options.security?.tls)
    if (findings.length === 0 || client.sessionId !== undefined) return false
    this.output.notice(printableText(findings[0]!))
    this.#afterEvent()
    const isUnrecoverable = findings.length === servers.length
    // A script would otherwise wait for a connection that cannot succeed.
    if (!this.#printsState && isUnrecoverable) await client.close({ deadlineMs: 0 })
    return isUnrecoverable
  }

  #tell(event: string): void {
    if (!this.printsWatches) return
    this.output.line(`\nWATCHER::\n\n${event}`)
    this.#afterEvent()
  }
}

/** A character such as a no-break space is invisible in a message, so it is named by its code point. */
function unknownCommandText(name: string): string {
  const at = name.search(/[^!-~]/)
  const visible = at === -1 ? name : name.slice(0, at)
  const shown = /^[A-Za-z]*$/.test(visible) ? visible : withoutSecret(visible)
  if (at === -1) return `Command not found: Command not found ${shown}`
  const codePoint = name.codePointAt(at)!.toString(16).toUpperCase().padStart(4, '0')
  const position = at === 0 ? 'at the start of the line' : `after "${shown}"`
  return `Command not found: unexpected character U+${codePoint} ${position}. Remove it, or replace it with a space.`
}

/** A server gives no reason when it closes the connection of a request that is too large. */
function sizeHint(error: unknown, words: readonly string[]): string {
  if (!(error instanceof ZooKeeperError) || error.code !== 'ConnectionLoss') return ''
  const bytes = words.reduce((sum, word) => sum + Buffer.byteLength(word), 0)
  return bytes < largeCommandBytes
    ? ''
    : `\nThe command has ${bytes} bytes. A server closes the connection if a request exceeds its jute.maxbuffer (1048575 bytes by default).`
}

function commandUsage({ name, usage }: Command): string {
  return `${name} ${usage}`
}
