/** Runs an image as an engine would: as process 1 in its own namespaces, as the image's user, under `chroot` in a read-only root. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ChildProgram } from '../../../harness/child-program.ts'
import { type ProgramResult, runProgram } from '../../../harness/run-program.ts'
import { eventually } from '../../../harness/wait.ts'
import type { NamespaceNetwork } from '../../faults/network/namespace-network.ts'
import type { Image } from './containerfile.ts'

export interface ContainerOptions {
  readonly image: Image
  readonly network: NamespaceNetwork
  /** The host of `network` that it runs on. Its name is `zoo<host>`. */
  readonly host: number
  /** Holds the log and the volumes. A volume that does not exist yet is copied from the image. */
  readonly directory: string
  readonly environment?: Readonly<Record<string, string | number>>
  /** Replaces the image's command. */
  readonly command?: readonly string[]
  /** Volumes that several containers share: directories of this machine by their path in the container. */
  readonly sharedVolumes?: Readonly<Record<string, string>>
  /** Read-only mounts: directories of this machine by their path in the container. */
  readonly mounts?: Readonly<Record<string, string>>
}

const timeoutMs = 120_000

export class Container {
  readonly #program: ChildProgram
  readonly #options: ContainerOptions

  private constructor(program: ChildProgram, options: ContainerOptions) {
    this.#program = program
    this.#options = options
  }

  static async start(options: ContainerOptions): Promise<Container> {
    const { image, network, host, directory, command = image.command } = options
    mkdirSync(directory, { recursive: true })
    rmSync(join(directory, 'log'), { force: true })
    for (const [path, volume] of volumesOf(options)) createVolume(join(image.root, path), volume)
    const chroot = ['/usr/sbin/chroot', `--userspec=${image.user}`, image.root]
    const isolate = ['--mount', '--uts', '--pid', '--fork', 'sh', '-ec', setupScript(options), 'sh']
    const run = ['env', '-i', ...variablesOf(options), ...chroot, ...image.entryPoint, ...command]
    const [executable, ...args] = [...network.wrapper(host), 'unshare', ...isolate, ...run]
    const program = await ChildProgram.start({
      command: executable!,
      args,
      isGroup: true,
      logFile: join(directory, 'log'),
    })
    return new Container(program, options)
  }

  get log(): string {
    return readFileSync(join(this.#options.directory, 'log'), 'utf8')
  }

  /** Runs a command in the container, like `docker exec`. */
  async exec(...command: readonly string[]): Promise<ProgramResult> {
    const [uid, gid] = this.#options.image.user.split(':')
    const places = ['--mount', '--net', '--pid', '--uts', '--root', '--wd']
    const target = `--target=${await this.#firstProcess()}`
    const enter = ['/usr/bin/nsenter', target, ...places, `--setuid=${uid}`, `--setgid=${gid}`]
    const args = ['-i', ...variablesOf(this.#options), ...enter, ...command]
    return await runProgram({ command: 'env', args, timeoutMs })
  }

  /** Repeats a command until it succeeds. @returns its output */
  until(...command: readonly string[]): Promise<string> {
    return eventually(this.#wait(`${command.join(' ')} to succeed`), async () => {
      const { status, output } = await this.exec(...command)
      return status === 0 ? output : undefined
    })
  }

  /** Sends SIGTERM to process 1 only, like `docker stop`. @returns the exit code */
  async stop(): Promise<number | null> {
    await this.signal('SIGTERM')
    return await this.exitCode()
  }

  /** Signals process 1 only. */
  async signal(signal: NodeJS.Signals): Promise<void> {
    process.kill(await this.#firstProcess(), signal)
  }

  async exitCode(): Promise<number | null> {
    await eventually(
      this.#wait('the container to exit'),
      () => !this.#program.isRunning || undefined,
    )
    return this.#program.exitCode
  }

  kill(): Promise<void> {
    return this.#program.kill()
  }

  /** The ID, outside the container, of its process 1, once that has entered the image. */
  #firstProcess(): Promise<number> {
    const { pid } = this.#program
    return eventually(this.#wait('process 1'), () => {
      if (!this.#program.isRunning) throw new Error(`The container has exited:\n${this.log}`)
      const child = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'))
      return existsSync(`/proc/${child}/root${this.#options.image.entryPoint[0]}`)
        ? child
        : undefined
    })
  }

  #wait(what: string) {
    return { what, timeoutMs, explain: () => this.#program.logTail() }
  }
}

function volumesOf({ image, directory, sharedVolumes = {} }: ContainerOptions) {
  const own = image.volumes.map((path) => [path, join(directory, path)] as const)
  return [...own, ...Object.entries(sharedVolumes)]
}

function createVolume(inImage: string, volume: string): void {
  if (existsSync(volume)) return
  mkdirSync(dirname(volume), { recursive: true })
  execFileSync('cp', ['-a', inImage, volume])
}

function variablesOf({ image, environment }: ContainerOptions): readonly string[] {
  return Object.entries({ ...image.environment, ...environment }).map((pair) => pair.join('='))
}

function setupScript(options: ContainerOptions): string {
  const { image, host, mounts = {} } = options
  const { root } = image
  return [
    `hostname zoo${host}`,
    `mount --bind -o ro '${root}' '${root}'`,
    `mount -t proc proc '${root}/proc'`,
    `mount -t tmpfs -o mode=755 tmpfs '${root}/dev'`,
    `cp -a /dev/null /dev/urandom '${root}/dev'`,
    ...volumesOf(options).map(([path, from]) => `mount --bind '${from}' '${root}${path}'`),
    ...Object.entries(mounts).map(
      ([path, from]) => `mount --bind -o ro '${from}' '${root}${path}'`,
    ),
    'exec "$@"',
  ].join('\n')
}
