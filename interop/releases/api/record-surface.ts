/** Finds the whole public surface of this build, for the record of a release. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'
import { repositoryRoot } from '../../../harness/repository.ts'
import { commands as adminCommands } from '../../../packages/admin/src/commands/command-table.ts'
import { BuiltCommand, forEachOfFew } from '../built-command.ts'
import { parserProblems, readSurface } from './read-surface.ts'
import type { NamesByGroup, Surface } from './surface.ts'
import { createUserProject } from './user-project.ts'

interface Manifest {
  readonly name: string
  readonly exports?: Readonly<Record<string, { readonly types?: string }>>
}

/** The entry points that the manual and the packages' READMEs declare unsupported. */
const unsupported = /\/internal|^@quorate\/(backup|data-tools|security\/)/

/** The client's tarball must offer what these workspace entry points do. */
const sourcesByPackedEntry: Readonly<Record<string, string>> = {
  'packed:@quorate/client': '@quorate/client',
  'packed:@quorate/client/core': '@quorate/client/core',
  'packed:@quorate/client/recipes': '@quorate/recipes',
  'packed:quorate/client': '@quorate/client',
}

const testkitTypesByCall: Readonly<Record<string, string>> = {
  'startServer()': 'TestServer',
  'startInMemoryServer()': 'InMemoryServer',
  'startEnsemble().members[0]': 'TestMember',
}

const commandsWithSubcommands = ['partitions', 'limits', 'users', 'grants']

export async function currentSurface(released: Surface): Promise<Surface> {
  const project = await createUserProject()
  const command = new BuiltCommand(project)
  const filesByEntry = declarationFiles()
  const entries = [...Object.keys(filesByEntry), ...Object.keys(sourcesByPackedEntry)]
  const commandRoutes = [
    ...adminCommands.flatMap(({ names }) => names.map((name) => `GET /commands/${name}`)),
    ...Object.keys(released.routes).filter((route) => route.includes(' /commands/')),
  ]
  const listings = await Promise.all(
    [[], ...commandsWithSubcommands.map((name) => [name])].map((words) => listedBy(command, words)),
  )
  const commands = ['--help', '--version', ...listings.flat()]
  const surface = await readSurface(project, { entries, commands, commandRoutes })
  for (const entry of entries) assert.ok(entry in surface.exports, `cannot import ${entry}`)
  for (const route of commandRoutes) assert.ok(route in surface.routes, `${route} is not served`)

  applyDeclarations(surface, filesByEntry)
  for (const [entry, source] of Object.entries(sourcesByPackedEntry)) {
    surface.exports[entry] = surface.exports[source]!
    surface.types[entry] = surface.types[source]!
  }
  await applyOptionLists(surface, command)
  assert.deepEqual(await parserProblems(project, surface), [])
  return surface
}

/** The declaration file of each public entry point. */
function declarationFiles(): Readonly<Record<string, string>> {
  const packages = join(repositoryRoot, 'packages')
  const filesByEntry: Record<string, string> = {}
  for (const folder of [...readdirSync(packages).map((it) => join(packages, it)), repositoryRoot]) {
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
    const prefix = folder === repositoryRoot ? 'installed:' : ''
    for (const [path, { types }] of Object.entries(manifest.exports ?? {})) {
      const entry = manifest.name + path.slice(1)
      if (types !== undefined && !unsupported.test(entry))
        filesByEntry[prefix + entry] = join(folder, types)
    }
  }
  return filesByEntry
}

async function listedBy(
  command: BuiltCommand,
  words: readonly string[],
): Promise<readonly string[]> {
  const help = await command.output([...words, '--help'])
  const names = help.match(/(?<=^ {2})(?!quorate|help)[a-z][\w-]*/gm) ?? []
  return names.map((name) => [...words, name].join(' '))
}

/** Adds the names that exist only as types, and removes protected members, which look public at run time. */
function applyDeclarations(
  { exports, types, returned }: Surface,
  filesByEntry: Readonly<Record<string, string>>,
): void {
  const options = { module: ts.ModuleKind.NodeNext, skipLibCheck: true, types: [] }
  const program = ts.createProgram(Object.values(filesByEntry), options)
  const checker = program.getTypeChecker()
  const hiddenIn = (symbol: ts.Symbol): readonly string[] => {
    const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
    const members = checker.getDeclaredTypeOfSymbol(target).getProperties()
    return members.filter(isNonPublic).map(({ name }) => name)
  }
  for (const [entry, file] of Object.entries(filesByEntry)) {
    const symbols = checker.getExportsOfModule(
      checker.getSymbolAtLocation(program.getSourceFile(file)!)!,
    )
    const values = new Set(exports[entry]!.map((line) => line.split(': ')[0]))
    types[entry] = symbols.map(({ name }) => name).filter((name) => !values.has(name))
    for (const symbol of symbols.filter(({ name }) => exports[entry]!.includes(`${name}: class`)))
      remove(
        exports,
        entry,
        hiddenIn(symbol).map((member) => `${symbol.name}.${member}`),
      )
    if (entry !== '@quorate/testkit') continue
    for (const [call, type] of Object.entries(testkitTypesByCall))
      remove(returned, call, hiddenIn(symbols.find(({ name }) => name === type)!))
  }
  // The interface ChangeStream hides these methods of its implementation.
  remove(returned, 'client.changes()', ['abort', 'finish', 'pushGap'])
}

function isNonPublic({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some(
    (it) => ts.getCombinedModifierFlags(it) & ts.ModifierFlags.NonPublicAccessibilityModifier,
  )
}

function remove(groups: NamesByGroup, group: string, hidden: readonly string[]): void {
  groups[group] = groups[group]!.filter((name) => !hidden.includes(name.replace('()', '')))
}

/** Finds the flags that take no value, and drops those that a help text only mentions. */
async function applyOptionLists(
  { commands, switches }: Surface,
  command: BuiltCommand,
): Promise<void> {
  const withFlags = Object.entries(commands).filter(([, flags]) => flags.length > 0)
  await forEachOfFew(withFlags, async ([name, mentioned]) => {
    const help = await command.output([...name.split(' '), '--help'])
    const options = [...help.matchAll(/^ {2}(-[\w-]+(?:, -[\w-]+)*)( \S)?/gm)]
    const flagsOf = (lines: typeof options): readonly string[] => {
      const listed = lines.flatMap(([, flags]) => flags!.split(', '))
      return mentioned.filter((flag) => flag !== '-h' && listed.includes(flag))
    }
    commands[name] = flagsOf(options)
    switches[name] = flagsOf(options.filter(([, , value]) => value === undefined))
  })
}
