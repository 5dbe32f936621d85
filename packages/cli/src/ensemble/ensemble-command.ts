/** `quorate ensemble`: runs several servers on this machine, each its own process, as one ensemble. */
import { printableText } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { CertificateError } from '../certificates/certificate-error.ts'
import { observerCertificateName, ObserverSlots } from './autoscale/observer-slots.ts'
import { EnsembleAdmin } from './ensemble-admin.ts'
import { EnsembleError } from './ensemble-error.ts'
import { EnsembleFolder } from './ensemble-folder.ts'
import { type EnsembleOptions, parseEnsembleArguments } from './ensemble-options.ts'
import { ensureCertificates } from './ensemble-tls.ts'
import { choosePlan } from './plan-choice.ts'
import { Supervisor } from './supervisor.ts'
import { stopSignals } from '../terminal/signals.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

const usage = `usage: quorate ensemble [options]

Runs an ensemble on 127.0.0.1 for development and tests, and prints its connection
string and the address of its web console. Each server is a separate process and is
restarted if it exits. Ctrl-C or SIGTERM stops all servers. The read-only four-letter
words are enabled. The superuser is "admin", with the password in DIR/admin-password.

options
  --size N            number of voting servers, 1 to 9 (default 3)
  --observers N       number of observers (default 0)
  --autoscale MIN..MAX
                      add and remove observers as the read load changes, keeping
                      their number in this range (at most 9)
  --consensus ENGINE  zab, raft or paxos (default zab)
  --storage MODE      memory or rocksdb (default memory); existing data is converted
  --partitions PATTERNS
                      partition the tree into the subtrees that match these
                      comma-separated patterns, such as '/tenants/*'; "none" turns
                      it off after "quorate partitions merge"
  --partition-groups N
                      number of data groups, or auto (default auto)
  --data-dir DIR      directory for data, configuration and logs
                      (default ./quorate-data)
  --client-port PORT  client port of the first server; 0 picks free ports for all
                      (default 2181, 2182 and so on, where they are free)
  --tls               use mutual TLS for clients and peers, with certificates from a
                      development CA in DIR/tls; --no-tls turns it off again
  --help              show this help

Starting again with the same directory restores the same servers, engine, ports, TLS
setting, storage mode, partitioning and data. To change the engine, run
"quorate convert --to ENGINE DIR".
Exit codes: 0 stopped, 1 could not start, 2 invalid arguments.
`

/** @returns the exit code, when the ensemble has stopped */
export async function run(args: readonly string[]): Promise<number> {
  const options = readCommandLine({ name: 'ensemble', usage, parse: parseEnsembleArguments }, args)
  if (typeof options === 'number') return options
  // The ensemble keeps running when the disk that holds this output is full.
  ignoreClosedOutput('ENOSPC', 'EDQUOT')
  const asked = stopSignal()
  try {
    await runEnsemble(options, asked)
    return 0
  } catch (error) {
    if (!(error instanceof EnsembleError || error instanceof CertificateError)) throw error
    process.stderr.write(`quorate ensemble: ${printableText(error.message)} (${error.code})\n`)
    return 1
  }
}

function stopSignal(): Promise<void> {
  return new Promise((resolve) => {
    // Keep the handler installed, because both the terminal and npm may forward the same Ctrl-C.
    for (const signal of stopSignals) process.on(signal, () => resolve())
  })
}

async function runEnsemble(options: EnsembleOptions, asked: Promise<void>): Promise<void> {
  const folder = EnsembleFolder.open(options.folder)
  try {
    folder.checkNotConverting()
    const kept = await choosePlan(options, folder.readPlan())
    const ids = [
      ...kept.members.map(({ id }) => id),
      ...(options.autoscale === undefined ? [] : [observerCertificateName]),
    ]
    const secureContext = kept.tls && (await ensureCertificates(folder.path, ids))
    folder.keep(kept)
    const plan = folder.withoutRemoved(kept)
    for (const member of kept.members)
      if (!plan.members.includes(member))
        say(`server ${member.id} was removed from the ensemble and will not be started`)
    folder.readmit(plan)
    const admin = await EnsembleAdmin.prepare(folder, plan)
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
