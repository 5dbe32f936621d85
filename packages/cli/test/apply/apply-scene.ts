/** A directory, a subtree of its own and the command, for one test. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { ZooKeeper } from '@quorate/client'
import { quorate } from '../../src/commands.ts'
import { runTool, type ToolRun } from '../tool-run.ts'
import { WriteProxy } from './write-proxy.ts'

export type Files = Readonly<Record<string, string | Uint8Array>>

let sceneCount = 0

export class ApplyScene {
  /** With the partitions `/units/*`, it is a unit. */
  readonly root: string = `/units/u${++sceneCount}`
  readonly scratch: string = mkdtempSync(join(tmpdir(), 'quorate-apply-'))
  readonly directory: string = join(this.scratch, 'source')
  readonly zk: ZooKeeper
  readonly proxy: WriteProxy

  private constructor(address: string, proxy: WriteProxy) {
    this.zk = new ZooKeeper(address)
    this.proxy = proxy
  }

  static async start(address: string): Promise<ApplyScene> {
    const scene = new ApplyScene(address, await WriteProxy.start(address))
    if (!(await scene.zk.exists('/units'))) await scene.zk.create('/units', '')
    return scene
  }

  /** Replaces the directory's content. */
  write(files: Files): void {
    rmSync(this.directory, { recursive: true, force: true })
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(this.directory, name)), { recursive: true })
      writeFileSync(join(this.directory, name), content)
    }
  }

  run(command: string, ...args: string[]): Promise<ToolRun> {
    return runTool(quorate, [command, '--server', this.proxy.address, ...args])
  }

  apply(files: Files, ...flags: string[]): Promise<ToolRun> {
    this.write(files)
    return this.run('apply', this.directory, this.root, ...flags)
  }

  /** Asserts success without a warning. */
  async applied(files: Files, ...flags: string[]): Promise<string> {
    const { code, notices, output } = await this.apply(files, ...flags)
    assert.deepEqual({ code, notices }, { code: 0, notices: [] })
    return output.replaceAll(this.root, '')
  }

  /** The leaves below the root. */
  async files(path: string = this.root): Promise<Record<string, unknown>> {
    await this.zk.sync()
    const names = (await this.zk.children(path)).toSorted()
    if (names.length === 0) return { [path.slice(this.root.length + 1)]: await this.zk.get(path) }
    return Object.assign({}, ...(await Promise.all(names.map((it) => this.files(`${path}/${it}`)))))
  }

  /** Logs this scene's client in. @returns the flags of the same login */
  async logIn(user: string): Promise<string[]> {
    await this.zk.addAuth('digest', `${user}:secret`)
    writeFileSync(join(this.scratch, 'password'), 'secret\n')
    return ['--digest-user', user, '--digest-password-file', join(this.scratch, 'password')]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.zk.close()
    await this.proxy[Symbol.asyncDispose]()
    rmSync(this.scratch, { recursive: true })
  }
}

export function numberedFiles(count: number, value: string): Files {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`d${at % 10}/f${at}`, value]))
}
