/**
 * The machines that the manual names: zk1 to zk4, staging, and the operator's. Each has its own users, files and loopback address, in
 * namespaces without any other network, so commands keep their hosts, ports and paths. `bin/` stands in for ssh, scp, systemctl and dpkg.
 */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../../../harness/child-program.ts'
import { installCurator } from '../../../harness/install.ts'
import { repositoryRoot } from '../../../harness/repository.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'

export const voters: readonly string[] = ['zk1', 'zk2', 'zk3']
const scriptMsMax = 90_000

export class Site implements AsyncDisposable {
  readonly #holder: ChildProgram
  readonly #directory: string

  private constructor(holder: ChildProgram, directory: string) {
    this.#holder = holder
    this.#directory = directory
  }

  static async create(): Promise<Site> {
    installCurator()
    const directory = scratchDirectory('site')
    const boot = ['bash', join(import.meta.dirname, 'boot.sh'), repositoryRoot, process.execPath]
    const args = ['--net', '--pid', '--mount-proc', '--kill-child', ...boot]
    const holder = await ChildProgram.start({ command: 'unshare', args, directory })
    await holder.awaitOutput(/^ready/m)
    return new Site(holder, directory)
  }

  /** Starts a script in a new shell, which has no connection variables and stops at the first command that fails. */
  start(script: string, host = 'operator'): Promise<ChildProgram> {
    const spaces = `/proc/${this.#holder.pid}/ns`
    const enter = [
      `--net=${spaces}/net`,
      `--mount=${spaces}/mnt`,
      `--pid=${spaces}/pid_for_children`,
    ]
    const args = [...enter, '/mnt/bin/ssh', host, script]
    return ChildProgram.start({ command: 'nsenter', args, isGroup: true })
  }

  /** @returns standard output, followed by standard error */
  async run(script: string, host = 'operator', exitCode = 0): Promise<string> {
    const shell = await this.start(script, host)
    shell.child.stdin!.end()
    const timer = setTimeout(() => shell.signal('SIGKILL'), scriptMsMax)
    const { code } = await shell.exited
    clearTimeout(timer)
    if (code !== exitCode)
      assert.fail(
        `${host}: ${script}\nended with ${code ?? 'a timeout'}:\n${shell.logTail()}\n${this.#logTails()}`,
      )
    return shell.output + shell.errors
  }

  onVoters(script: string): Promise<readonly string[]> {
    return Promise.all(voters.map((host) => this.run(script, host)))
  }

  /** The log of a machine's service, over all its starts. */
  journal(host: string): string {
    const path = join(this.#directory, host, 'var/log/journal')
    return existsSync(path) ? readFileSync(path, 'utf8') : ''
  }

  /** Ends the site's process 1, and thereby all its processes. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#holder.child.stdin!.end()
    await this.#holder.exited
  }

  #logTails(): string {
    return [...voters, 'zk4', 'staging']
      .flatMap((host) =>
        this.journal(host)
          .split('\n')
          .slice(-5, -1)
          .map((line) => `${host}: ${line}`),
      )
      .join('\n')
  }
}
