/** Three servers from the server archive, set up as in docs/operations/deploy.md. Server 1 is never restarted. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { freePorts } from '../../harness/ports.ts'
import { QuorateProgram } from '../../harness/quorate-server.ts'
import { runProgram } from '../../harness/run-program.ts'
import { ServerProcess } from '../../harness/server-process.ts'
import { eventually } from '../../harness/wait.ts'
import { dist, shell } from '../install/servers/releases.ts'
import type { FaultKind, Sample } from './judgement/evidence.ts'

const downtimeMs = 5_000

export class Servers {
  readonly members: ServerProcess[] = []
  /** The application's certificate, which has a grant for /soak. */
  readonly tls: { readonly ca: string; readonly cert: string }
  readonly #directory: string
  readonly #program: QuorateProgram
  readonly #adminPorts: number[] = []
  #environment: Readonly<Record<string, string>> = {}

  constructor(directory: string) {
    this.#directory = directory
    this.#program = new QuorateProgram([join(directory, 'archive/bin/quorate')])
    this.tls = { ca: join(directory, 'tls/ca.pem'), cert: join(directory, 'tls/client-soak.pem') }
  }

  get connectString(): string {
    return this.members.map(({ address }) => address).join()
  }

  async start(): Promise<void> {
    const directory = this.#directory
    await shell(`${dist} --arch ${process.arch} --format tar`, directory)
    await shell(
      'mkdir archive; tar -xf release/*.tar.gz --strip-components 1 -C archive',
      directory,
    )
    await this.administer('certificates 127.0.0.1 --out tls --client admin --client soak')
    for (const [at, port] of (await freePorts(3)).entries())
      this.members.push(
        new ServerProcess(
          this.#program,
          { port },
          { directory: join(directory, `server${at + 1}`) },
        ),
      )
    for (const member of this.members) await this.#configure(member)
    await Promise.all(this.members.map((member) => member.start()))
    this.#environment = {
      QUORATE_SERVERS: this.connectString,
      QUORATE_TLS_CA: this.tls.ca,
      QUORATE_TLS_CERT: 'tls/client-admin.pem',
      QUORATE_DIGEST_USER: 'admin',
      QUORATE_DIGEST_PASSWORD_FILE: 'server1/data/admin-password',
    }
    if ((await this.#awaitHealthyLeader()) !== this.members[0]) await this.inflict('transfer back')
    await this.administer('create /soak')
    await this.administer('grants add x509:CN=soak /soak --allow write')
    await this.administer('grants mode enforce')
  }

  async administer(words: string): Promise<string> {
    const options = {
      directory: this.#directory,
      environment: this.#environment,
      timeoutMs: 300_000,
    }
    const { status, output, errors } = await this.#program.run(words.split(' '), options)
    assert.equal(status, 0, `${words}: ${errors}${output}`)
    return output
  }

  /** Returns when the ensemble tolerates a failure again. */
  async inflict(kind: FaultKind): Promise<void> {
    const leader = await this.#awaitHealthyLeader()
    const followers = this.members.slice(1).filter((member) => member !== leader)
    const follower = followers.at(kind.startsWith('kill') ? -1 : 0)!
    if (kind.startsWith('transfer')) {
      const successor = kind === 'transfer back' ? this.members[0]! : follower
      await this.administer(`transfer-leader --to ${successor.address}`)
    } else {
      const victim = kind.endsWith('leader') ? leader : follower
      assert.ok(victim !== this.members[0], 'server 1 has become the leader without a fault')
      await (kind.startsWith('kill') ? victim.kill() : victim.stop(60_000))
      assert.equal(victim.program.exitCode, kind.startsWith('kill') ? null : 0, victim.logTail())
      await delay(downtimeMs)
      await victim.start()
    }
    await this.#awaitHealthyLeader()
  }

  /** Scrapes a member as Prometheus does. An absent metric is NaN. */
  async metrics(at: number): Promise<(name: string) => number> {
    const url = `https://127.0.0.1:${this.#adminPorts[at]}/metrics`
    const options = { ca: readFileSync(this.tls.ca), signal: AbortSignal.timeout(30_000) }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(url, options, resolve).on('error', reject)
    })
    const lines = (await text(response)).split('\n')
    return (name) => Number(lines.find((line) => line.startsWith(`${name} `))?.slice(name.length))
  }

  /** Measures server 1. */
  async sample(): Promise<Sample> {
    const metric = await this.metrics(0)
    // du exits with 1 if a file is removed meanwhile, and still prints the sizes.
    const args = ['-k', '-d1', 'server1/data', 'backups']
    const du = await runProgram({
      command: 'du',
      args,
      directory: this.#directory,
      timeoutMs: 30_000,
    })
    const size = (name: string): number =>
      Number(new RegExp(`^(\\d+)\t(?:.*/)?${name}$`, 'm').exec(du.output)?.[1] ?? 0) / 1_024
    return {
      time: Date.now(),
      leads: metric('quorate_role{role="leader"}'),
      resident: metric('process_resident_memory_bytes') / 2 ** 20,
      heap: metric('quorate_heap_used_bytes') / 2 ** 20,
      buffers: metric('quorate_external_memory_bytes') / 2 ** 20,
      connections: metric('num_alive_connections'),
      'other descriptors': metric('process_open_fds') - metric('num_alive_connections'),
      threads: readdirSync(`/proc/${this.members[0]!.pid}/task`).length,
      dataDir: size('data'),
      ...Object.fromEntries(
        ['version-2', 'changes', 'undo-1', 'backups'].map((it) => [it, size(it)]),
      ),
      watches: metric('watch_count'),
      transactions: metric('quorate_applied_transactions_total'),
      cpuSeconds: metric('process_cpu_seconds_total'),
    }
  }

  /** Replaces the harness's zoo.cfg, which changes some defaults. */
  async #configure(member: ServerProcess): Promise<void> {
    const [adminPort, ...peerPorts] = await freePorts(3)
    this.#adminPorts.push(adminPort!)
    const tls = readFileSync(join(this.#directory, 'tls/server-127.0.0.1.cfg'), 'utf8')
    const lines = [
      `dataDir=${member.dataDirectory}`,
      `quorate.advertise=127.0.0.1:${peerPorts.join(':')}`,
      `quorate.join=${this.connectString}`,
      'quorate.bootstrap=true',
      'quorate.autopilot=true',
      `admin.serverPort=${adminPort}`,
      'admin.forceHttps=true',
      `quorate.backup.dir=${join(this.#directory, 'backups')}`,
      // The 12 retained backups then exist before the first cycle of faults ends.
      'quorate.backup.interval=90s',
      'secureClientPortAddress=127.0.0.1',
      tls.replace('=2281', `=${member.port}`),
    ]
    writeFileSync(member.configurationFile, lines.join('\n'))
  }

  #awaitHealthyLeader(): Promise<ServerProcess> {
    return eventually({ what: 'a failure tolerance of 1', timeoutMs: 120_000 }, async () => {
      await delay(500)
      for (const member of this.members) assert.ok(member.isRunning, member.logTail())
      const all = await Promise.all(this.members.map((_, at) => this.metrics(at))).catch(() => [])
      return this.members[all.findIndex((metric) => metric('quorate_failure_tolerance') === 1)]
    })
  }
}
