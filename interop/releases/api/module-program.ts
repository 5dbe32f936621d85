/**
 * Writes what the built packages offer at run time: `node module-program.ts PROJECT RESULT.json ENTRY…`. It runs without
 * `--conditions=source`. What it cannot read is printed and left out, so that the comparison reports it.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { metricTable } from '@quorate/admin/metrics'
import * as recipes from '@quorate/recipes'
import { configKeys } from '@quorate/server'
import * as testkit from '@quorate/testkit'
import { freePort } from '../../../harness/ports.ts'
import type { NamesByGroup, Surface } from './surface.ts'

export type ModuleSurface = Pick<Surface, 'exports' | 'returned' | 'keys' | 'metrics'>

interface Loader {
  load(specifier: string): Promise<object>
}

function sourceOf(value: unknown): string {
  return Function.prototype.toString.call(value)
}

/** Methods appear as `name()`, accessors and fields as `name`. */
function ownMembers(object: object, hidden: readonly (string | symbol)[] = []): string[] {
  return Reflect.ownKeys(object)
    .filter((key) => !hidden.includes(key))
    .map((key) => {
      const name =
        typeof key === 'string' ? key : `[${key.description!.replace('nodejs.', 'Symbol.')}]`
      const isMethod = typeof Object.getOwnPropertyDescriptor(object, key)!.value === 'function'
      return isMethod ? `${name}()` : name
    })
}

/** Includes inherited members, except those of built-in classes. */
function allMembers(object: object | null): string[] {
  if (object === null || sourceOf(object.constructor).includes('[native code]')) return []
  const inherited = allMembers(Object.getPrototypeOf(object) as object | null)
  return [...ownMembers(object, ['constructor']), ...inherited]
}

function describeExport([name, value]: [string, unknown]): string[] {
  const lines = (kind: string, members: readonly string[] = []): string[] => [
    `${name}: ${kind}`,
    ...members.map((member) => `${name}.${member}`),
  ]
  if (typeof value === 'function' && /^class\b/.test(sourceOf(value))) {
    const statics = ownMembers(value, ['length', 'name', 'prototype']).map((it) => `static ${it}`)
    return lines('class', [...allMembers(value.prototype as object), ...statics])
  }
  return value?.constructor === Object ? lines('object', Object.keys(value)) : lines(typeof value)
}

async function readExports(project: string, entries: readonly string[]): Promise<NamesByGroup> {
  const exports: NamesByGroup = {}
  for (const entry of entries) {
    const [specifier, folder = 'clone'] = entry.split(':').toReversed()
    try {
      const loader = (await import(join(project, folder, 'load.mjs'))) as Loader
      exports[entry] = Object.entries(await loader.load(specifier!)).flatMap(describeExport)
    } catch (error) {
      console.error(`${entry}: ${String(error)}`)
    }
  }
  return exports
}

/** Most classes of the recipes and the test kit are exported only as types, so their members are read from instances. */
async function readReturned(): Promise<NamesByGroup> {
  const memory = await testkit.startInMemoryServer()
  const zk = await memory.client()
  const ensemble = await testkit.startEnsemble(3)
  const calls: Readonly<Record<string, () => unknown>> = {
    'atomicLong()': () => recipes.atomicLong(zk, '/long'),
    'atomicValue()': () => recipes.atomicValue(zk, '/value', { codec: 'utf8', initial: '' }),
    'cache()': () => recipes.cache(zk, '/cache'),
    'config()': () => recipes.config(zk, '/config', { schema: { parse: (it: unknown) => it } }),
    'groupMember()': () => recipes.groupMember(zk, '/group', { id: 'a', value: '' }),
    'lockingQueue()': () => recipes.lockingQueue(zk, '/locking'),
    'lockingQueue().take()': async () => {
      await recipes.lockingQueue(zk, '/taken').put('')
      return recipes.lockingQueue(zk, '/taken').take()
    },
    'party()': () => recipes.party(zk, '/party'),
    'persistentNode()': () => recipes.persistentNode(zk, '/node', ''),
    'persistentTtlNode()': () => recipes.persistentTtlNode(zk, '/ttl', '', { ttlMs: 60_000 }),
    'priorityQueue()': () => recipes.priorityQueue(zk, '/priority'),
    'queue()': () => recipes.queue(zk, '/queue'),
    'serviceDiscovery()': () => recipes.serviceDiscovery(zk, '/services'),
    'serviceDiscovery().provider()': () => recipes.serviceDiscovery(zk, '/services').provider('a'),
    'serviceDiscovery().register()': () =>
      recipes.serviceDiscovery(zk, '/services').register({ name: 'a' }),
    'setPartitioner()': () => recipes.setPartitioner(zk, '/set', { items: ['a'] }),
    'sharedValue()': () => recipes.sharedValue(zk, '/shared', { initial: '' }),
    'client.changes()': () => zk.changes('/'),
    'client.transaction()': () => zk.transaction(),
    'startEnsemble()': () => ensemble,
    'startEnsemble().members[0]': () => ensemble.members[0],
    'startInMemoryServer()': () => memory,
    'startServer()': async () => testkit.startServer({ port: await freePort() }),
  }
  const returned: NamesByGroup = {}
  for (const [name, call] of Object.entries(calls))
    try {
      const result = (await call()) as object
      returned[name] = result.constructor === Object ? ownMembers(result) : allMembers(result)
    } catch (error) {
      console.error(`${name}: ${String(error)}`)
    }
  return returned
}

const [projectDirectory, resultFile, ...entryPoints] = process.argv.slice(2)
const surface: ModuleSurface = {
  exports: await readExports(projectDirectory!, entryPoints),
  returned: await readReturned(),
  keys: Object.fromEntries(
    configKeys.map(({ name, acts, property }) => [
      name,
      [...(acts ? ['acts'] : []), ...(property === undefined ? [] : [`property ${property}`])],
    ]),
  ),
  metrics: Object.fromEntries(
    metricTable.map(({ name, type, labels = [] }) => [
      name,
      [`type ${type}`, ...labels.map((label) => `label ${label}`)],
    ]),
  ),
}
writeFileSync(resultFile!, JSON.stringify(surface))
// The servers and recipes in this process are still running.
process.exit(0)
