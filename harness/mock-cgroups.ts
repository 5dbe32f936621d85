/** Shows a process, including Node's own code, other control group files than the kernel's. Needs Linux and a C compiler. */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { runChecked } from './run-program.ts'
import { scratchDirectory } from './scratch.ts'

export interface MockCgroups {
  readonly environment: Readonly<Record<string, string>>
  /** Replaces a file atomically. */
  write(path: string, value: string | number): void
}

export async function mockCgroups(): Promise<MockCgroups> {
  const root = scratchDirectory('cgroups')
  const [library, draft] = [join(root, 'mock.so'), join(root, 'draft')]
  const source = join(import.meta.dirname, 'mock-cgroups.c')
  await runChecked(['cc', '-shared', '-fPIC', '-o', library, source])
  return {
    environment: { LD_PRELOAD: library, CGROUP_FILES: root },
    write(path, value) {
      mkdirSync(dirname(root + path), { recursive: true })
      writeFileSync(draft, `${value}\n`)
      renameSync(draft, root + path)
    },
  }
}
