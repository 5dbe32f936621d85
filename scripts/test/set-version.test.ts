import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { currentVersion, filesBelow, packageNames, readText, rootDirectory } from '../repository.ts'
import { isVersion, rewrittenFiles } from '../version-places.ts'

const current = currentVersion()
const other = '98.76.54-dev'
const rewritten = rewrittenFiles({ from: current, to: other })
const textOf = (file: string): string => rewritten.get(file) ?? readText(file)

interface Entry {
  readonly version?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
}

function ownVersionsIn({ version, dependencies, devDependencies }: Entry): readonly unknown[] {
  const pinned = Object.entries({ ...dependencies, ...devDependencies })
  return [version, ...pinned.filter(([name]) => name.startsWith('@quorate/')).map(([, it]) => it)]
}

test('only X.Y.Z and X.Y.Z-dev are versions', () => {
  const valid = ['0.9.0', '10.0.12-dev']
  const invalid = ['', '0.9', 'v0.9.0', '0.09.0', '0.9.0-rc.1', '0.9.0~dev', '0.9.0 1.0.0']
  assert.deepEqual([...valid, ...invalid].filter(isVersion), valid)
})

test('the command refuses another argument, and names the valid forms', () => {
  const script = join(rootDirectory, 'scripts/set-version.ts')
  const { status, stderr } = spawnSync(process.execPath, [script, '1.0'], { encoding: 'utf8' })
  assert.equal(status, 2)
  assert.match(stderr, /must be X\.Y\.Z or X\.Y\.Z-dev, but is "1\.0"/)
})

test('every manifest, pinned dependency and entry of the lock file gets the version', () => {
  const folders = ['', ...packageNames().map((name) => `packages/${name}`)]
  const lock = JSON.parse(textOf('package-lock.json')) as Entry & {
    readonly packages: Readonly<Record<string, Entry>>
  }
  const entries = folders.flatMap((folder) => [
    JSON.parse(textOf(`${folder}/package.json`.replace(/^\//, ''))) as Entry,
    lock.packages[folder]!,
  ])
  assert.deepEqual(new Set([lock, ...entries].flatMap(ownVersionsIn)), new Set([other]))
})

test('the source, the API report, the chart and the Compose file get the version', () => {
  for (const [file, text] of [
    ['packages/server/src/monitoring/server-version.ts', `packageVersion = '${other}'`],
    ['api/quorate.api.md', `packageVersion = "${other}"`],
    ['deploy/helm/quorate/Chart.yaml', `version: ${other}\nappVersion: ${other}\n`],
    ['deploy/compose/compose.yaml', `image: quorate:${other}\n`],
  ] as const)
    assert.ok(textOf(file).includes(text), file)
})

test("every package file and image in the manual's commands gets the version", () => {
  const readmes = packageNames().map((name) => `packages/${name}/README.md`)
  const named = ['README.md', 'SECURITY.md', ...filesBelow('docs', '.md'), ...readmes].flatMap(
    (page) =>
      (textOf(page).match(/^ *```[^]*?```/gm) ?? [])
        .join()
        .match(/(?<=\bquorate[a-z-]*[-_:])\d+\.\d+\.\d+(?:-dev)?/g) ?? [],
  )
  assert.deepEqual(new Set(named), new Set([other]))
})

test('a past release and a third-party package keep their version', () => {
  const textByFile: Readonly<Record<string, string>> = {
    'docs/operations/upgrade.md':
      '## Upgrade from 0.8.0\n`quorate-0.8.0` needs quorate_0.8.0_amd64.deb',
    'package-lock.json': '"node_modules/rechoir": {\n      "version": "0.8.0",\n"rechoir": "0.8.0"',
  }
  assert.deepEqual(
    [...rewrittenFiles({ from: '0.8.0', to: '0.9.0-dev' }, (file) => textByFile[file] ?? '')],
    [
      [
        'docs/operations/upgrade.md',
        '## Upgrade from 0.8.0\n`quorate-0.8.0` needs quorate_0.9.0-dev_amd64.deb',
      ],
    ],
  )
})

test('a change and its reverse restore every file', () => {
  const restored = rewrittenFiles({ from: other, to: current }, textOf)
  assert.deepEqual([...restored.keys()], [...rewritten.keys()])
  for (const [file, text] of restored) assert.equal(text, readText(file), file)
})
