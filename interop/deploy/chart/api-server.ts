/** A real kube-apiserver with its etcd on the loopback interface. It has no nodes, so no pod runs. */
import assert from 'node:assert/strict'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { CertificateAuthority } from '../../../harness/certificates.ts'
import { ChildProgram } from '../../../harness/child-program.ts'
import { eventually } from '../../../harness/wait.ts'
import { freePorts } from '../../../harness/ports.ts'
import { type ProgramResult, runProgram } from '../../../harness/run-program.ts'

const timeoutMs = 180_000

export class ApiServer {
  readonly authority: CertificateAuthority
  port = 0
  readonly #directory: string
  readonly #token = randomUUID()
  readonly #programs: ChildProgram[] = []

  /** @param directory an empty directory for all files */
  constructor(directory: string) {
    this.#directory = directory
    mkdirSync(this.#file('pki'))
    this.authority = new CertificateAuthority(this.#file('pki'))
  }

  async start(): Promise<void> {
    const [port, etcdPort, etcdPeerPort] = await freePorts(3)
    this.port = port!
    const etcdUrl = `http://127.0.0.1:${etcdPort}`
    await this.#launch('etcd', {
      'data-dir': this.#file('etcd'),
      'listen-client-urls': etcdUrl,
      'advertise-client-urls': etcdUrl,
      'listen-peer-urls': `http://127.0.0.1:${etcdPeerPort}`,
    })
    this.#writeCredentials()
    const { cert, key } = this.authority.issue('kube-apiserver')
    await this.#launch('kube-apiserver', {
      'etcd-servers': etcdUrl,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'secure-port': String(port),
      'tls-cert-file': cert,
      'tls-private-key-file': key,
      'token-auth-file': this.#file('tokens.csv'),
      'authorization-mode': 'RBAC',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-key-file': this.#file('accounts.key'),
      'service-account-signing-key-file': this.#file('accounts.key'),
      'service-cluster-ip-range': '10.96.0.0/24',
      'endpoint-reconciler-type': 'none',
    })
    const explain = (): string => this.#programs.map((program) => program.logTail()).join('\n')
    await eventually({ what: 'kube-apiserver', timeoutMs, explain }, async () => {
      if (!this.#programs.every((program) => program.isRunning)) assert.fail(explain())
      return await this.request('GET', '/readyz').catch(() => undefined)
    })
  }

  /** Starts the real StatefulSet controller, which creates and deletes pod objects. */
  async startController(): Promise<void> {
    await this.#launch('kube-controller-manager', {
      kubeconfig: this.#file('kubeconfig'),
      controllers: 'statefulset',
      'leader-elect': 'false',
      'secure-port': '0',
    })
  }

  async stop(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.kill()))
  }

  /** Runs helm against this server only. */
  helm(args: readonly string[], input = ''): Promise<ProgramResult> {
    const server = ['--kubeconfig', this.#file('kubeconfig')]
    return runProgram({ command: 'helm', args: [...server, ...args], input, timeoutMs })
  }

  /** Runs kubectl against this server only. */
  kubectl(args: readonly string[], input = ''): Promise<ProgramResult> {
    const server = ['--kubeconfig', this.#file('kubeconfig'), '--cache-dir', this.#file('cache')]
    return runProgram({ command: 'kubectl', args: [...server, ...args], input, timeoutMs })
  }

  /** Much faster than kubectl. A PATCH is a merge patch. @returns the body of a successful response */
  async request(method: string, path: string, body?: object): Promise<string> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const options = {
      method,
      ca: readFileSync(this.authority.cert),
      headers: { authorization: `Bearer ${this.#token}`, 'content-type': type },
      signal: AbortSignal.timeout(30_000),
    }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`https://127.0.0.1:${this.port}${path}`, options, resolve)
        .on('error', reject)
        .end(JSON.stringify(body))
    })
    const answer = await text(response)
    assert.ok(response.statusCode! < 300, `${method} ${path}: ${answer}`)
    return answer
  }

  /** Creates a namespace that enforces the strictest Pod Security Standard. */
  async createNamespace(name: string): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } })
  }

  async create(object: object, ...args: readonly string[]): Promise<void> {
    outputOf(await this.kubectl(['create', '--filename=-', ...args], JSON.stringify(object)))
  }

  /** @param kinds separated by commas */
  async list<Item>(namespace: string, kinds: string): Promise<readonly Item[]> {
    const result = await this.kubectl(['get', kinds, '--namespace', namespace, '--output=json'])
    return (JSON.parse(outputOf(result)) as { items: Item[] }).items
  }

  #writeCredentials(): void {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(this.#file('accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
    writeFileSync(this.#file('tokens.csv'), `${this.#token},admin,admin,system:masters\n`)
    const cluster = {
      server: `https://127.0.0.1:${this.port}`,
      'certificate-authority': this.authority.cert,
    }
    const kubeconfig = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    }
    writeFileSync(this.#file('kubeconfig'), JSON.stringify(kubeconfig), { mode: 0o600 })
  }

  async #launch(command: string, flags: Readonly<Record<string, string>>): Promise<void> {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    const logFile = this.#file(`${command}.log`)
    this.#programs.push(await ChildProgram.start({ command, args, logFile }))
  }

  #file(name: string): string {
    return join(this.#directory, name)
  }
}

/** @returns the standard output of a program that succeeded */
export function outputOf(result: ProgramResult): string {
  assert.equal(result.status, 0, result.errors + result.output)
  return result.output
}
