/** Third-party programs that load, inspect or serve the packages. Each is installed once per clone, when a test first needs it. */
import { join } from 'node:path'
import { impatient, installOnce } from '../../harness/cached-install.ts'

const versionByTool = {
  '@arethetypeswrong/cli': '0.18.5',
  '@deno/linux-x64-glibc': '2.9.6',
  '@oven/bun-linux-x64-baseline': '1.4.4',
  jest: '30.5.2',
  publint: '0.3.25',
  sinon: '22.1.0',
  verdaccio: '6.10.4',
  vitest: '5.1.1',
}

/** @returns the path of a file in the package */
export function installTool(name: keyof typeof versionByTool, file = ''): string {
  const release = `${name}@${versionByTool[name]}`
  const modules = installOnce({
    name: `interop-${release.replace('/', '-')}`,
    packages: [release],
    args: ['--ignore-scripts', '--prefer-offline', ...impatient],
    wants: "npm's registry",
  })
  return join(modules, name, file)
}
