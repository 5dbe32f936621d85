/** The real control plane: etcd, kube-apiserver, the scheduler, the controllers and CoreDNS. It needs the network of `local-cluster.ts`. */
import assert from 'node:assert/strict'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { CertificateAuthority } from '../../../harness/certificates.ts'
import { ChildProgram } from '../../../harness/child-program.ts'
import { eventually } from '../../../harness/wait.ts'
import { type ProgramResult, runProgram } from '../../../harness/run-program.ts'

export const nodeAddress = '10.0.0.1'
export const apiPort = 6443
const timeoutMs = 180_000

export class ApiServer {
  readonly authority: CertificateAuthority
  readonly #directory: string
  readonly #token = randomUUID()
  readonly #programs: ChildProgram[] = []
  #isStopped = false

  /** @param directory an empty directory for all files */
  constructor(directory: string) {
    this.#directory = directory
    mkdirSync(this.#file('pki'))
    this.authority = new CertificateAuthority(this.#file('pki'))
  }

  async start(): Promise<void> {
    await this.#launch('etcd', { 'data-dir': this.#file('etcd') })
    this.#writeCredentials()
    const { cert, key } = this.authority.issue('kube-apiserver', ['kubernetes.test'])
    await this.#launch('kube-apiserver', {
      'etcd-servers': 'http://127.0.0.1:2379',
      'advertise-address': nodeAddress,
      'secure-port': String(apiPort),
      'disable-admission-plugins': 'TaintNodesByCondition',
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
      return await this.#send('GET', '/readyz').then(text, () => undefined)
    })
    const kubeconfig = this.#file('kubeconfig')
    const common = { kubeconfig, 'leader-elect': 'false', 'secure-port': '0' }
    await this.#launch('kube-scheduler', common)
    await this.#launch('kube-controller-manager', {
      ...common,
      controllers:
        'statefulset,disruption,endpointslice,endpoint,garbagecollector,serviceaccount,persistentvolume-binder,pvc-protection',
    })
    const zones = `.:53 {
      bind ${nodeAddress}
      hosts /dev/null test {\n${nodeAddress} kubernetes.test\n}
      kubernetes cluster.local in-addr.arpa {\nkubeconfig ${kubeconfig} test\n}
    }`
    writeFileSync(this.#file('Corefile'), zones)
    await this.#launch('coredns', { conf: this.#file('Corefile') })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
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
  async request<Reply>(method: string, path: string, body?: object): Promise<Reply> {
    return JSON.parse(await text(await this.#send(method, path, body))) as Reply
  }

  /** Reports the objects of a collection and their changes, one at a time, until the server stops. */
  async watch(
    path: string,
    changed: (item: never, event: string) => Promise<void> | void,
  ): Promise<void> {
    const input = await this.#send('GET', `${path}?watch=true&resourceVersion=0`)
    const follow = async (): Promise<void> => {
      for await (const line of createInterface({ input }).on('error', () => {})) {
        const { object, type } = JSON.parse(line) as { object: never; type: string }
        await changed(object, type)
      }
    }
    follow().catch((error: unknown) => this.#isStopped || assert.ifError(error))
  }

  async #send(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const options = {
      method,
      ca: readFileSync(this.authority.cert),
      headers: { authorization: `Bearer ${this.#token}`, 'content-type': type },
    }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`https://127.0.0.1:${apiPort}${path}`, options, resolve)
        .on('error', reject)
        .end(JSON.stringify(body))
    })
    if (response.statusCode! >= 300) assert.fail(`${method} ${path}: ${await text(response)}`)
    return response
  }

  /** Creates a namespace that enforces the strictest Pod Security Standard. */
  async createNamespace(name: string): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.request('POST', '/api/v1/namespaces', { metadata: { name, labels } })
  }

  async create(object: object, ...args: readonly string[]): Promise<void> {
    outputOf(await this.kubectl(['create', '--filename=-', ...args], JSON.stringify(object)))
  }

  async list<Item>(namespace: string, resource: string): Promise<readonly Item[]> {
    const group = resource === 'statefulsets' ? 'apis/apps' : 'api'
    const path = `/${group}/v1/namespaces/${namespace}/${resource}`
    return (await this.request<{ items: Item[] }>('GET', path)).items
  }

  #writeCredentials(): void {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(this.#file('accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
    writeFileSync(this.#file('tokens.csv'), `${this.#token},admin,admin,system:masters\n`)
    const cluster = {
      server: `https://127.0.0.1:${apiPort}`,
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
