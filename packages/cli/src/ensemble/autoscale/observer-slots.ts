/**
 * The files and ports of the observers that `quorate ensemble --autoscale` may start:
 *
 *     autoscale/join-secret     the secret with which observers join and leave
 *     autoscale/ports.json      the ports of each slot
 *     autoscale/observer1/      zoo.cfg, data and log; exists from an observer's first start until it has left
 *
 * Each slot keeps its client port, so that a client can be given all addresses in advance. Server IDs are assigned by the ensemble.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseJson } from '@quorate/protocol/platform/json'
import type { ObserverRange } from '@quorate/config/scaling/autoscale-config'
import { type EnsembleAdmin, keepPassword } from '../ensemble-admin.ts'
import {
  type EnsembleFolder,
  type MemberFiles,
  memberFilesIn,
  readIfThere,
  writeFile,
} from '../ensemble-folder.ts'
import {
  checkedPlan,
  connectString,
  type EnsemblePlan,
  type MemberPlan,
  storageLines,
} from '../ensemble-plan.ts'
import { memberTlsLines } from '../ensemble-tls.ts'
import { anyServicePort, conventionalClientPort } from '../plan-choice.ts'
import { loopback, PortChoice } from '../port-choice.ts'

/** All autoscaled observers share one certificate. */
export const observerCertificateName = 'observer'

export interface SlotOptions {
  readonly folder: EnsembleFolder
  /** The voters. */
  readonly plan: EnsemblePlan
  readonly admin: EnsembleAdmin
  readonly range: ObserverRange
}

export class ObserverSlots {
  readonly #options: SlotOptions
  readonly #directory: string
  #slots: readonly MemberPlan[] = []

  /** @throws EnsembleError */
  static async prepare(options: SlotOptions): Promise<ObserverSlots> {
    const slots = new ObserverSlots(options)
    await slots.#choosePorts()
    keepPassword(slots.#secretFile)
    return slots
  }

  private constructor(options: SlotOptions) {
    this.#options = options
    this.#directory = join(options.folder.path, 'autoscale')
  }

  get range(): ObserverRange {
    return this.#options.range
  }

  /** All observer slots, with ids from 1. There may be more than the current maximum, if an earlier run had a higher one. */
  get all(): readonly MemberPlan[] {
    return this.#slots
  }

  /** Arguments for the voters' `quorate server`. */
  get voterArguments(): readonly string[] {
    return [...this.#sharedSettings, 'reconfigEnabled=true'].flatMap((line) => ['--set', line])
  }

  filesOf({ id }: MemberPlan): MemberFiles {
    return memberFilesIn(join(this.#directory, `observer${id}`))
  }

  /** Whether the slot's observer may be a member of the ensemble. */
  isUsed(slot: MemberPlan): boolean {
    return existsSync(this.filesOf(slot).directory)
  }

  /** Writes the slot's configuration. @throws EnsembleError */
  occupy(slot: MemberPlan): void {
    const { plan, folder, admin } = this.#options
    const { directory, configuration } = this.filesOf(slot)
    const portKey = plan.tls ? 'secureClientPort' : 'clientPort'
    const settings = [
      '# Written by "quorate ensemble --autoscale" at each start of this observer.',
      'tickTime=2000',
      `dataDir=${join(directory, 'data')}`,
      `${portKey}=${slot.clientPort}`,
      `${portKey}Address=${loopback}`,
      `quorate.join=${connectString(plan)}`,
      `quorate.advertise=${loopback}:${slot.quorumPort}:${slot.electionPort}`,
      // Allow rejoining: if the supervisor was killed after removing this observer from the ensemble, its old data is still there.
      'quorate.rejoin=true',
      'peerType=observer',
      'admin.enableServer=false',
      admin.login.join('='),
      ...this.#sharedSettings,
      ...(plan.consensus === undefined ? [] : [`quorate.consensus=${plan.consensus}`]),
    ].map((line) => line.replaceAll('\\', '\\\\'))
    const tls = plan.tls ? memberTlsLines(folder.path, observerCertificateName, true) : []
    writeFile(configuration, `${[...settings, ...storageLines(plan), ...tls].join('\n')}\n`)
  }

  /** Deletes the files of an observer that has left. */
  vacate(slot: MemberPlan): void {
    rmSync(this.filesOf(slot).directory, { recursive: true, force: true })
  }

  get #secretFile(): string {
    return join(this.#directory, 'join-secret')
  }

  get #sharedSettings(): readonly string[] {
    const { minObservers, maxObservers } = this.range
    return [
      `quorate.joinSecretFile=${this.#secretFile}`,
      `quorate.autoscale.observers=${minObservers}..${maxObservers}`,
    ]
  }

  async #choosePorts(): Promise<void> {
    const { plan, admin } = this.#options
    const file = join(this.#directory, 'ports.json')
    const text = readIfThere(file)
    const kept = text === undefined ? [] : checkedPlan(parseJson(text), file).members
    const isConventional = plan.members[0]!.clientPort === conventionalClientPort
    const ports = new PortChoice()
    const members: MemberPlan[] = []
    try {
      for (const member of [...plan.members, ...kept.filter((slot) => this.isUsed(slot))])
        for (const port of [member.clientPort, member.quorumPort, member.electionPort])
          await ports.take(port)
      for (const port of admin.ports) await ports.take(port)
      for (let i = 0; i < Math.max(1, this.range.maxObservers, kept.length); i++) {
        const slot = kept[i]
        const next = conventionalClientPort + plan.members.length + i
        const clientPort = slot?.clientPort ?? (isConventional ? next : anyServicePort())
        members.push(
          slot !== undefined && this.isUsed(slot)
            ? slot
            : {
                id: i + 1,
                role: 'observer',
                clientPort: await ports.takeAny(clientPort),
                quorumPort: await ports.takeAny(anyServicePort()),
                electionPort: await ports.takeAny(anyServicePort()),
              },
        )
      }
    } finally {
      await ports.release()
    }
    writeFile(file, `${JSON.stringify({ members }, undefined, 2)}\n`)
    this.#slots = members
  }
}
