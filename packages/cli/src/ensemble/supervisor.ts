/** Runs the members of an ensemble until it is told to stop. */
import type { SecureContext } from 'node:tls'
import type { EnsembleAdmin } from './ensemble-admin.ts'
import type { EnsembleError } from './ensemble-error.ts'
import type { EnsembleFolder } from './ensemble-folder.ts'
import { connectString, type EnsemblePlan } from './ensemble-plan.ts'
import { ensembleConnectCommand } from './ensemble-tls.ts'
import { loopback } from './port-choice.ts'
import { SupervisedMember } from './supervised-member.ts'

export interface SupervisorOptions {
  readonly folder: EnsembleFolder
  readonly plan: EnsemblePlan
  /** The `quorate` command, without its arguments. */
  readonly command: readonly [string, ...string[]]
  /** The client credentials, if the client ports use TLS. */
  readonly secureContext?: SecureContext | undefined
  readonly admin?: EnsembleAdmin
  /** Further arguments for every server. */
  readonly serverArguments?: readonly string[] | undefined
  readonly stopMs?: number
  /** Receives one line for the operator. */
  readonly say: (line: string) => void
}

/** Longer than the default of `quorate.drainTimeout`. */
export const stopDefaultMs = 15_000

export class Supervisor {
  readonly #options: SupervisorOptions
  readonly #members: readonly SupervisedMember[]

  constructor(options: SupervisorOptions) {
    const { folder, plan, command, stopMs = stopDefaultMs } = options
    this.#options = options
    this.#members = plan.members.map(
      (member) =>
        new SupervisedMember({
          plan: member,
          files: folder.filesOf(member),
          command,
          furtherArguments: () => [
            ...(options.admin?.argumentsOf(member) ?? []),
            ...(options.serverArguments ?? []),
          ],
          stopMs,
          secureContext: options.secureContext,
          say: (text) => options.say(`${clockTime()} ${text}`),
        }),
    )
  }

  /** The error of the first member that a restart cannot fix. */
  get refusal(): Promise<EnsembleError> {
    return Promise.race(this.#members.map(({ refusal }) => refusal))
  }

  start(): void {
    for (const member of this.#members) member.start()
  }

  /** Waits until all members are serving at the same time, and prints how to reach them. */
  async announce(): Promise<void> {
    while (this.#members.some(({ mode }) => mode === undefined))
      await Promise.all(this.#members.map((member) => member.untilServing()))
    const { say, plan, folder, admin } = this.#options
    say(`data and logs in ${folder.path}`)
    for (const { plan: member, mode = 'down', pid } of this.#members) {
      const addresses = [`${loopback}:${member.clientPort}`, admin?.urlOf(member) ?? []].flat()
      say(`server ${member.id}  ${mode.padEnd(10)}  ${addresses.join('  ')}  process ${pid}`)
    }
    for (const line of admin?.describe() ?? []) say(line)
    say(`connection string: ${connectString(plan)}`)
    if (plan.tls) say(`connect with: ${ensembleConnectCommand(folder.path, connectString(plan))}`)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.stop()))
  }
}

export function clockTime(): string {
  return new Date().toTimeString().slice(0, 8)
}
