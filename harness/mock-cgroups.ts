/** Shows a process, including Node's own code, other control group files than the kernel's. Needs Linux and a C compiler. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { runChecked } from './run-program.ts'
import { scratchDirectory } from './scratch.ts'

export interface MockCgroups {
  readonly environment: Readonly<Record<string, string>>
  /** Changes a file in place, as the kernel does, and never leaves it empty. */
  write(path: string, value: string | number): void
}

export async function mockCgroups(): Promise<MockCgroups> {
  const root = scratchDirectory('cgroups')
  const library = join(root, 'mock.so')
  const source = join(import.meta.dirname, 'mock-cgroups.c')
  await runChecked(['cc', '-shared', '-fPIC', '-o', library, source])
  return {
    environment: { LD_PRELOAD: library, CGROUP_FILES: root },
    write(path, value) {
      mkdirSync(dirname(root + path), { recursive: true })
      const flag = existsSync(root + path) ? 'r+' : 'w'
      writeFileSync(root + path, `${value}\n`.padEnd(256, '\n'), { flag })
    },
  }
}
