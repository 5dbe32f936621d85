/** `quorate ensemble`: runs several servers on this machine, each its own process, as one ensemble. */
import { printableText } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { observerCertificateName, ObserverSlots } from './autoscale/observer-slots.ts'
import { EnsembleAdmin } from './ensemble-admin.ts'
import { EnsembleFolder } from './ensemble-folder.ts'
import { type EnsembleOptions, ensembleSyntax } from './ensemble-options.ts'
import { ensureCertificates } from './ensemble-tls.ts'
import { choosePlan } from './plan-choice.ts'
import { Supervisor } from './supervisor.ts'
import { stopSignals } from '../terminal/signals.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

export const run: Command = defineCommand(ensembleSyntax, (options) => {
  // The ensemble keeps running when the disk that holds this output is full.
  ignoreClosedOutput('ENOSPC', 'EDQUOT')
  return runEnsemble(options, stopSignal())
})

function stopSignal(): Promise<void> {
  return new Promise((resolve) => {
    // Keep the handler installed, because both the terminal and npm may forward the same Ctrl-C.
    for (const signal of stopSignals) process.on(signal, () => resolve())
  })
}

async function runEnsemble(options: EnsembleOptions, asked: Promise<void>): Promise<void> {
  const folder = EnsembleFolder.open(options.folder)
  /** Set from when the plan is saved until the ensemble serves. */
  let revert: (() => void) | undefined
  try {
    folder.checkNotConverting()
    const before = folder.readPlan()
    const kept = await choosePlan(options, before)
    const ids = [
      ...kept.members.map(({ id }) => id),
      ...(options.autoscale === undefined ? [] : [observerCertificateName]),
    ]
    const secureContext = kept.tls && (await ensureCertificates(folder.path, ids))
    folder.keep(kept)
    revert = () => folder.revert(before)
    const plan = folder.withoutRemoved(kept)
    for (const member of kept.members)
      if (!plan.members.includes(member))
        say(`server ${member.id} was removed from the ensemble and will not be started`)
    folder.readmit(plan)
    const admin = await EnsembleAdmin.prepare(folder, plan, say)
    const slots =
      options.autoscale &&
      (await ObserverSlots.prepare({ folder, plan, admin, range: options.autoscale }))
    const shared = { folder, plan, secureContext, command: ownCommand(), say }
    const supervisor = new Supervisor({
      ...shared,
      admin,
      serverArguments: slots?.voterArguments,
    })
    const autoscaler =
      slots && new (await import('./autoscale/autoscaler.ts')).Autoscaler({ ...shared, slots })
    supervisor.start()
    try {
      const announced = supervisor.announce().then(() => {
        revert = undefined
        autoscaler?.start()
        return say('Press Ctrl-C to stop the ensemble.')
      })
      const refusal = await Promise.race([
        asked,
        supervisor.refusal,
        autoscaler?.refusal ?? asked,
        announced.then(() => asked),
      ])
      if (refusal !== undefined) throw refusal
      say('stopping')
    } finally {
      await autoscaler?.stop()
      await supervisor.stop()
    }
  } catch (error) {
    revert?.()
    throw error
  } finally {
    folder.close()
  }
}

/** The command line that runs this program, however it was started. */
function ownCommand(): readonly [string, ...string[]] {
  return [process.execPath, ...process.execArgv, process.argv[1]!]
}

function say(line: string): void {
  process.stdout.write(`${printableText(line)}\n`)
}
