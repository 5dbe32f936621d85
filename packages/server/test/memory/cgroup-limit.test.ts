import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { CgroupLimit } from '../../src/memory/cgroup-limit.ts'

type Files = Record<string, string | number>

function limitOf(
  memberships: string,
  mounts: string,
  files: Files,
  limit: Pick<CgroupLimit, 'read'> = new CgroupLimit(),
): number {
  const all: Files = { ...files, '/proc/self/cgroup': memberships, '/proc/self/mountinfo': mounts }
  const reads = limit.read()
  let step = reads.next()
  while (step.done !== true) step = reads.next(step.value in all ? `${all[step.value]}\n` : '')
  return step.value
}

const v1 = (root = '/'): string =>
  `3 2 0:5 ${root} /one ro shared:1 - cgroup cgroup rw,cpu,memory\n`
const v2 = (root = '/'): string => `4 2 0:6 ${root} /two rw - cgroup2 cgroup2 rw\n`

/** The limit is 500 in each. */
const layouts: Record<string, readonly [string, string, Files]> = {
  'above a reservation': [
    '4:memory:/',
    v1(),
    { '/one/memory.limit_in_bytes': 500, '/one/memory.soft_limit_in_bytes': 100 },
  ],
  'of a hidden parent': [
    '4:memory:/',
    v1(),
    {
      '/one/memory.limit_in_bytes': 900,
      '/one/memory.stat': 'rss 1\nhierarchical_memory_limit 500',
    },
  ],
  'below a parent that does not count its children': [
    '4:memory:/a',
    v1(),
    {
      '/one/a/memory.limit_in_bytes': 500,
      '/one/memory.limit_in_bytes': 100,
      '/one/memory.use_hierarchy': 0,
    },
  ],
  'on a hybrid system': [
    '0::/\n4:cpu,memory:/',
    v2() + v1(),
    { '/one/memory.limit_in_bytes': 500 },
  ],
  'of version 2 on a hybrid system': ['4:cpu:/a\n0::/', v2(), { '/two/memory.max': 500 }],
  'at which the kernel throttles': [
    '0::/',
    v2(),
    { '/two/memory.max': 'max', '/two/memory.high': 500, '/two/memory.low': 100 },
  ],
  'in a mount from another namespace': ['0::/', v2('/pods/a'), { '/two/memory.max': 500 }],
  'in a mount that hides another': [
    '0::/a',
    v2() + v2('/a'),
    { '/two/memory.max': 500, '/two/a/memory.max': 100 },
  ],
  'without a list of mounts': ['0::/a', '', { '/sys/fs/cgroup/a/memory.max': 500 }],
}

for (const [name, layout] of Object.entries(layouts))
  it(`finds the limit ${name}`, () => assert.equal(limitOf(...layout), 500))

it('follows a process that is moved, also out of its namespace', () => {
  const limit = new CgroupLimit()
  const files = { '/two/memory.max': 500, '/two/a/memory.max': 100 }
  const found = ['/a', '/b', '/../a'].map((path) => limitOf(`0::${path}`, v2(), files, limit))
  assert.deepEqual(found, [100, 500, Infinity])
})

it("takes the lowest limit between the mount's root and the group", () => {
  const group = fc.record({
    name: fc.constantFrom('a', 'b c', 'd:e', 'f\\x2d.slice'),
    bytes: fc.integer({ min: 1 }),
  })
  fc.assert(
    fc.property(fc.array(group, { minLength: 1 }), fc.nat(), fc.boolean(), (groups, n, isV1) => {
      const top = n % groups.length
      const path = (from: number, to?: number): string =>
        groups
          .slice(from, to)
          .map(({ name }) => `/${name}`)
          .join('')
      const root = path(0, top + 1)
        .replaceAll('\\', '\\134')
        .replaceAll(' ', '\\040')
      const [line, mount, place, file] = isV1
        ? ['4:memory:', v1(root), '/one', 'limit_in_bytes']
        : ['0::', v2(root), '/two', 'max']
      const files: Record<string, number> = {}
      for (let at = top; at < groups.length; at++)
        files[`${place}${path(top + 1, at + 1)}/memory.${file}`] = groups[at].bytes
      assert.equal(limitOf(line + path(0), mount, files), Math.min(...Object.values(files)))
    }),
  )
})

it('finds a positive limit or none in any text', () => {
  const memberships = fc.oneof(fc.string(), fc.constant('0::/'))
  fc.assert(
    fc.property(memberships, fc.string(), fc.string(), (lines, mounts, text) => {
      assert.ok(limitOf(lines, mounts, { '/sys/fs/cgroup/memory.max': text }) > 0)
    }),
  )
})

it('finds the free memory of the fullest group, and counts cached files as free', () => {
  const free = { read: () => new CgroupLimit().read('free') }
  const files = {
    '/one/memory.limit_in_bytes': 500,
    '/one/memory.stat': 'rss 7\ntotal_cache 400\ntotal_rss 90\ntotal_rss_huge 8\ntotal_shmem 10',
    '/two/a/memory.max': 500,
    '/two/a/memory.stat': 'anon 50',
    '/two/memory.max': 900,
    '/two/memory.stat': 'anon 600\nfile 300\nshmem 20\nactive_anon 600',
  }
  assert.equal(limitOf('4:memory:/', v1(), files, free), 400)
  assert.equal(limitOf('0::/a', v2(), files, free), 280)
})
