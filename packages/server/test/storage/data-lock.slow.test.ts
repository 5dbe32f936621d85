import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs, {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { afterEach, describe, it, type TestContext } from 'node:test'
import { Worker } from 'node:worker_threads'
import { DataLock, lockDirectories } from '../../src/storage/data-lock.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const root = temporaryDirectory()
const create = { create: true }
const inUse = { code: 'DATA_DIRECTORY_IN_USE', exitCode: 3 }

const module = JSON.stringify(new URL('../../src/storage/data-lock.ts', import.meta.url).href)
/** Makes the native addon unavailable, as it is on musl. */
const withoutAddon = ['--no-addons', '--no-warnings']

interface ContenderOptions {
  /** A command that starts the words after it. */
  readonly parent?: readonly string[]
  readonly nodeFlags?: readonly string[]
}

const children: ChildProcess[] = []
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
})

/** A process that tries to lock `directory` when it is told to, reports the outcome, and runs until it is killed. */
async function contender(
  directory: string,
  { parent = [], nodeFlags = [] }: ContenderOptions = {},
) {
  const script = `import { DataLock } from ${module}
    process.stdin.on('data', () => {
      try {
        globalThis.lock = DataLock.acquire(${JSON.stringify(directory)}, { create: true })
        console.log(lock.isEnforced ? 'held' : 'not enforced')
      } catch (error) {
        console.log(error.code)
      }
    })
    console.log('ready')`
  const node = [process.execPath, ...nodeFlags, '--conditions=source', '--input-type=module']
  const [command, ...words] = [...parent, ...node, '-e', script]
  const child = spawn(command, words, { stdio: ['pipe', 'pipe', 'inherit'] })
  children.push(child)
  await once(child.stdout, 'data')
  const attempt = async (): Promise<string> => {
    child.stdin.write('go')
    return String(await once(child.stdout, 'data')).trim()
  }
  return { child, attempt }
}

async function holder(directory: string, options: ContenderOptions = {}) {
  const { child, attempt } = await contender(directory, options)
  assert.equal(await attempt(), 'held')
  return child
}

function mockAddon(context: TestContext, code: string): void {
  const addon = createRequire(import.meta.url)('fs-native-extensions') as { tryLock(): boolean }
  context.mock.method(addon, 'tryLock', () => {
    throw Object.assign(new Error(code), { code })
  })
}

describe('DataLock', () => {
  it('makes the directory, and leaves nothing behind when released', () => {
    const directory = join(root, 'a/b')
    const lock = DataLock.acquire(directory, create)
    assert.deepEqual(readdirSync(directory), ['quorate.lock'])
    lock.release()
    assert.deepEqual(readdirSync(directory), [])
  })

  it('refuses a directory that this process holds already', () => {
    const directory = join(root, 'twice')
    const lock = DataLock.acquire(directory, create)
    assert.throws(() => DataLock.acquire(directory, create), {
      code: 'DATA_DIRECTORY_IN_USE',
      exitCode: 3,
    })
    lock.release()
    DataLock.acquire(directory, create).release()
  })

  it('leaves the lock of the next server in this process alone when it is released once more', () => {
    const directory = join(root, 'again')
    const lock = DataLock.acquire(directory, create)
    lock.release()
    const next = DataLock.acquire(directory, create)
    lock.release()
    assert.throws(() => DataLock.acquire(directory, create), { code: 'DATA_DIRECTORY_IN_USE' })
    next.release()
  })

  it('is released though the disk takes no more changes', (context) => {
    const directory = join(root, 'read-only')
    const lock = DataLock.acquire(directory, create)
    context.after(() => {
      context.mock.restoreAll()
      syncBuiltinESMExports()
    })
    context.mock.method(fs, 'unlinkSync', () => {
      throw Object.assign(new Error('EROFS: read-only file system'), { code: 'EROFS' })
    })
    syncBuiltinESMExports()
    lock.release()
  })

  it('refuses while another process holds it, and takes over when that was killed', async () => {
    const directory = join(root, 'killed')
    const child = await holder(directory)
    assert.throws(() => DataLock.acquire(directory, create), {
      code: 'DATA_DIRECTORY_IN_USE',
      message: new RegExp(`is in use by process ${child.pid} on host .*Stop that server`),
    })
    child.kill('SIGKILL')
    await once(child, 'exit')
    assert.ok(existsSync(join(directory, 'quorate.lock')))
    DataLock.acquire(directory, create).release()
    assert.deepEqual(readdirSync(directory), [])
  })

  it('takes over from a killed process that its parent has not reaped', async (context) => {
    const directory = join(root, 'zombie')
    // sleep inherits the shell's child, and never reaps it.
    const child = await holder(directory, {
      parent: ['sh', '-c', 'exec 3<&0; "$0" "$@" <&3 & exec sleep 60'],
    })
    context.after(() => child.kill('SIGKILL'))
    const [processId] = readFileSync(join(directory, 'quorate.lock'), 'utf8').split(' ')
    process.kill(Number(processId), 'SIGKILL')
    const deadlineMs = performance.now() + 5_000
    let lock: DataLock | undefined
    while (lock === undefined) {
      try {
        lock = DataLock.acquire(directory, create)
      } catch (error) {
        // It takes a moment to die.
        if (performance.now() > deadlineMs) throw error
      }
    }
    lock.release()
  })

  it('refuses while another thread of this process holds it, and takes over when that has ended', async (context) => {
    const directory = join(root, 'thread')
    const script = `import(${module}).then(({ DataLock }) => {
      DataLock.acquire(${JSON.stringify(directory)}, { create: true })
      require('node:worker_threads').parentPort.on('message', () => {}).postMessage('held')
    })`
    const thread = new Worker(script, { eval: true })
    context.after(() => thread.terminate())
    await once(thread, 'message')
    assert.throws(() => DataLock.acquire(directory, create), { code: 'DATA_DIRECTORY_IN_USE' })
    await thread.terminate()
    DataLock.acquire(directory, create).release()
    assert.deepEqual(readdirSync(directory), [])
  })

  it('takes over an unlocked file that names a running process', () => {
    const directory = join(root, 'reused')
    mkdirSync(directory)
    writeFileSync(join(directory, 'quorate.lock'), `${process.pid} - - v2 elsewhere`)
    const lock = DataLock.acquire(directory, create)
    assert.throws(() => DataLock.checkFree(directory), inUse)
    lock.release()
  })

  it('holds when the owner cannot be seen by its process id, as from another container', async () => {
    const directory = join(root, 'container')
    await holder(directory)
    writeFileSync(join(directory, 'quorate.lock'), '1 1 another-boot')
    assert.throws(() => DataLock.acquire(directory, create), inUse)
    assert.throws(() => DataLock.checkFree(directory), inUse)
  })

  it('holds while its process is suspended', async () => {
    const directory = join(root, 'suspended')
    ;(await holder(directory)).kill('SIGSTOP')
    assert.throws(() => DataLock.acquire(directory, create), inUse)
  })

  it('does not extend to a copy of the directory', () => {
    const lock = DataLock.acquire(join(root, 'original'), create)
    cpSync(join(root, 'original'), join(root, 'copy'), { recursive: true })
    DataLock.checkFree(join(root, 'copy'))
    DataLock.acquire(join(root, 'copy'), create).release()
    assert.throws(() => DataLock.acquire(join(root, 'original'), create), inUse)
    lock.release()
  })

  it('holds under a very long path and through a symbolic link', () => {
    const directory = join(root, ...Array.from({ length: 4 }, () => 'long'.repeat(50)))
    const lock = DataLock.acquire(directory, create)
    symlinkSync(directory, join(root, 'short'))
    assert.throws(() => DataLock.acquire(join(root, 'short'), create), inUse)
    lock.release()
  })

  it('goes to exactly one of several processes that start at once after a crash', async () => {
    const directory = join(root, 'race')
    mkdirSync(directory)
    writeFileSync(join(directory, 'quorate.lock'), '1 - - v2 elsewhere')
    const contenders = await Promise.all([1, 2, 3].map(() => contender(directory)))
    const outcomes = await Promise.all(contenders.map(({ attempt }) => attempt()))
    assert.deepEqual(outcomes.toSorted(), [inUse.code, inUse.code, 'held'])
  })

  it('holds in both directions between platforms with and without the addon', async () => {
    const directory = join(root, 'musl')
    const lock = DataLock.acquire(directory, create)
    const { child, attempt } = await contender(directory, { nodeFlags: withoutAddon })
    assert.equal(await attempt(), inUse.code)
    lock.release()
    writeFileSync(join(directory, 'quorate.lock'), '1 1 - v2 crashed')
    assert.equal(await attempt(), 'held')
    // A refused attempt in the same process must not release its POSIX lock.
    assert.equal(await attempt(), inUse.code)
    assert.throws(() => DataLock.acquire(directory, create), inUse)
    assert.deepEqual(readdirSync(directory), ['quorate.lock'])
    child.kill('SIGKILL')
    await once(child, 'exit')
    DataLock.acquire(directory, create).release()
    await holder(directory, { nodeFlags: withoutAddon })
  })

  it('is taken on a full disk, where its owner cannot be recorded', (context) => {
    const directory = join(root, 'full')
    context.after(() => {
      context.mock.restoreAll()
      syncBuiltinESMExports()
    })
    context.mock.method(fs, 'writeSync', () => {
      throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' })
    })
    syncBuiltinESMExports()
    const lock = DataLock.acquire(directory, create)
    assert.throws(() => DataLock.acquire(directory, create), inUse)
    lock.release()
  })

  it('reports that it is not enforced on a file system without locks', (context) => {
    const directory = join(root, 'lockless')
    mockAddon(context, 'ENOTSUP')
    const lock = DataLock.acquire(directory, create)
    assert.equal(lock.isEnforced, false)
    lock.release()
    assert.deepEqual(readdirSync(directory), [])
  })

  it('takes over a malformed lock file', () => {
    const directory = join(root, 'garbage')
    DataLock.acquire(directory, create).release()
    writeFileSync(join(directory, 'quorate.lock'), 'nonsense')
    DataLock.acquire(directory, create).release()
  })

  it('says what to do about a directory that cannot be used', () => {
    writeFileSync(join(root, 'file'), '')
    assert.throws(() => DataLock.acquire(join(root, 'file'), create), {
      code: 'DATA_DIRECTORY_UNUSABLE',
      exitCode: 3,
      message: /make it writable for this user .*ReadWritePaths\), or choose another directory/,
    })
    assert.throws(() => DataLock.acquire(join(root, 'none'), { create: false }), {
      code: 'DATA_DIRECTORY_UNUSABLE',
    })
  })
})

describe('lockDirectories', () => {
  it('locks one directory once, whatever its two names are', () => {
    const dataDir = join(root, 'named')
    mkdirSync(dataDir)
    symlinkSync(dataDir, join(root, 'alias'))
    for (const dataLogDir of [dataDir, `${dataDir}/`, join(root, 'alias')]) {
      const lock = lockDirectories({ dataDir, dataLogDir, createsDataDir: true })
      assert.deepEqual(readdirSync(dataDir), ['quorate.lock'])
      lock.release()
      assert.deepEqual(readdirSync(dataDir), [])
    }
  })

  it('refuses a log directory that another server uses, and keeps nothing locked', () => {
    const shared = { dataLogDir: join(root, 'shared-log'), createsDataDir: true }
    const lock = lockDirectories({ ...shared, dataDir: join(root, 'first') })
    assert.throws(() => lockDirectories({ ...shared, dataDir: join(root, 'second') }), inUse)
    assert.deepEqual(readdirSync(join(root, 'second')), [])
    lock.release()
  })

  it('refuses a directory whose version-2 is a link to the files of a running server', () => {
    const [real, linked] = ['real', 'linked'].map((name) => {
      const dataDir = join(root, name)
      mkdirSync(dataDir)
      return { dataDir, dataLogDir: dataDir, createsDataDir: true }
    })
    mkdirSync(join(root, 'real/version-2'))
    symlinkSync(join(root, 'real/version-2'), join(root, 'linked/version-2'))
    for (const [first, second] of [
      [real, linked],
      [linked, real],
    ]) {
      const lock = lockDirectories(first)
      assert.throws(() => lockDirectories(second), inUse)
      lock.release()
    }
  })

  it('refuses a disk that is not mounted where directories are not to be made', () => {
    const dataDir = join(root, 'mounted')
    const dataLogDir = join(root, 'mount-point')
    mkdirSync(join(dataDir, 'version-2'), { recursive: true })
    mkdirSync(dataLogDir)
    const directories = { dataDir, dataLogDir, createsDataDir: false }
    assert.throws(() => lockDirectories(directories), {
      code: 'DATA_DIRECTORY_UNUSABLE',
      message: /mount-point\/version-2 is missing, .* its disk is mounted/,
    })
    assert.deepEqual(readdirSync(dataDir), ['version-2'])
    mkdirSync(join(dataLogDir, 'version-2'))
    lockDirectories(directories).release()
  })
})
