/**
 * Does for one pod what the kubelet does, with a local process for the container.
 *
 * The pod's volumes are directories below its own root, and mount paths in its commands and configuration are rewritten to match.
 */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { ChildProgram } from '../../../harness/child-program.ts'
import { repositoryRoot } from '../../../harness/repository.ts'
import type { Container, KubernetesObject, PodTemplate, Volume } from './objects.ts'

const serviceAccountPath = '/var/run/secrets/kubernetes.io/serviceaccount'

export interface PodOptions {
  readonly name: string
  readonly address: string
  /** Outlives the pod, as its persistent volume does. */
  readonly root: string
  readonly template: PodTemplate
  /** The ConfigMaps and Secrets of the namespace. */
  readonly objects: readonly KubernetesObject[]
  readonly serviceAccountFiles: Readonly<Record<string, string>>
  readonly environment: Readonly<Record<string, string>>
}

export class LocalPod {
  readonly name: string
  readonly address: string
  readonly #options: PodOptions
  readonly #container: Container
  #program: ChildProgram | undefined

  constructor(options: PodOptions) {
    this.name = options.name
    this.address = options.address
    this.#options = options
    this.#container = options.template.spec.containers[0]
    for (const volume of options.template.spec.volumes) {
      const mount = this.#container.volumeMounts.find(({ name }) => name === volume.name)!
      const claim = volume.persistentVolumeClaim?.claimName
      if (claim === undefined || volume.name === 'data')
        this.#mount(mount.mountPath, this.#filesOf(volume))
      else this.#share(mount.mountPath, claim)
    }
    if (options.template.spec.automountServiceAccountToken)
      this.#mount(serviceAccountPath, options.serviceAccountFiles)
    mkdirSync(this.#dataDirectory, { recursive: true })
    writeFileSync(this.#logFile, '')
  }

  get isRunning(): boolean {
    return this.#program?.isRunning === true
  }

  /** Undefined until the server has joined. */
  get serverId(): number | undefined {
    const file = join(this.#dataDirectory, 'myid')
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined
  }

  get log(): string {
    return readFileSync(this.#logFile, 'utf8')
  }

  port(name: string): number | undefined {
    return this.#container.ports.find((port) => port.name === name)?.containerPort
  }

  /** Starts or restarts the container. */
  async start(overrides: Readonly<Record<string, string>> = {}): Promise<void> {
    const { command, args = [] } = this.#container
    this.#program = await this.#run([...command, ...args], overrides)
  }

  async passes(probe: 'startupProbe' | 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    const { path, port } = this.#container[probe].httpGet
    try {
      const url = `http://${this.address}:${this.port(port)}${path}`
      const response = await fetch(url, { signal: AbortSignal.timeout(10_000) })
      await response.arrayBuffer()
      return response.ok
    } catch {
      return false
    }
  }

  startPreStopHook(): Promise<ChildProgram> {
    return this.#run(this.#container.lifecycle.preStop.exec.command)
  }

  /** Runs the preStop hook within the grace period or two minutes, and then sends SIGTERM. The hook ends with the container. */
  async terminate(): Promise<void> {
    const program = this.#program
    if (program?.isRunning !== true) return
    const hook = await this.startPreStopHook()
    const graceMs = Math.min(this.#options.template.spec.terminationGracePeriodSeconds, 120) * 1000
    const timer = setTimeout(() => program.signal('SIGKILL'), graceMs)
    await Promise.race([hook.exited, program.exited])
    await hook.kill()
    if (program.isRunning) program.signal('SIGTERM')
    await program.exited
    clearTimeout(timer)
    // Not the exit code: SIGTERM may reach a server that has left while its process is already exiting.
    assert.match(program.logTail(40), /SERVER_STOPPED/)
  }

  /** As in a node failure, no hook runs. */
  async kill(): Promise<void> {
    await this.#program?.kill()
  }

  loseVolume(): void {
    rmSync(this.#dataDirectory, { recursive: true })
    mkdirSync(this.#dataDirectory)
  }

  #run(
    commandLine: readonly string[],
    overrides: Readonly<Record<string, string>> = {},
  ): Promise<ChildProgram> {
    const variables = this.#variables()
    const [command, ...args] = commandLine.map((word) =>
      this.#relocate(word).replaceAll(
        /\$\((\w+)\)/g,
        (all, name: string) => variables[name] ?? all,
      ),
    )
    const environment = {
      PATH: [join(repositoryRoot, 'node_modules', '.bin'), process.env['PATH']].join(delimiter),
      NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, 'cluster-dns.cjs'))}`,
      ...this.#options.environment,
      ...variables,
      ...overrides,
    }
    const logFile = this.#logFile
    return ChildProgram.start({ command: command!, args, environment, logFile, isGroup: true })
  }

  /** As in the downward API, a missing label gives an empty value. */
  #variables(): Readonly<Record<string, string>> {
    const fields: Record<string, string> = {
      'metadata.name': this.name,
      'status.podIP': this.address,
    }
    for (const [label, value] of Object.entries(this.#options.template.metadata.labels))
      fields[`metadata.labels['${label}']`] = value
    return Object.fromEntries(
      this.#container.env.map(({ name, value, valueFrom }) => [
        name,
        value ?? fields[valueFrom!.fieldRef.fieldPath] ?? '',
      ]),
    )
  }

  #filesOf({ configMap, secret }: Volume): Readonly<Record<string, string>> {
    const dataOf = (kind: string, name: string): Readonly<Record<string, string>> =>
      this.#options.objects.find((one) => one.kind === kind && one.metadata.name === name)?.data ??
      assert.fail(`${this.name} mounts the ${kind} ${name}, which does not exist`)
    if (configMap !== undefined) {
      const files = Object.entries(dataOf('ConfigMap', configMap.name))
      return Object.fromEntries(files.map(([name, text]) => [name, this.#relocate(text)]))
    }
    if (secret === undefined) return {}
    const data = dataOf('Secret', secret.secretName)
    return Object.fromEntries(secret.items.map(({ key, path }) => [path, atob(data[key]!)]))
  }

  #mount(path: string, files: Readonly<Record<string, string>>): void {
    const directory = join(this.#options.root, path)
    rmSync(directory, { recursive: true, force: true })
    mkdirSync(directory, { recursive: true })
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(directory, name), text, { mode: 0o440 })
  }

  /** A claim that several pods mount is a directory beside their roots. */
  #share(path: string, claim: string): void {
    const { root } = this.#options
    const directory = join(root, '..', claim)
    mkdirSync(directory, { recursive: true })
    if (!existsSync(join(root, path))) symlinkSync(directory, join(root, path))
  }

  #relocate(text: string): string {
    const paths = [...this.#container.volumeMounts.map((one) => one.mountPath), serviceAccountPath]
    const pattern = new RegExp(`(?<=^|[="])(?:${paths.join('|')})(?=[/"]|$)`, 'gm')
    return text.replaceAll(pattern, (path) => join(this.#options.root, path))
  }

  get #dataDirectory(): string {
    const { mountPath } = this.#container.volumeMounts.find(({ name }) => name === 'data')!
    return join(this.#options.root, mountPath)
  }

  get #logFile(): string {
    return join(this.#options.root, 'container.log')
  }
}
