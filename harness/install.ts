/**
 * Installs the third-party programs that the tests use. They are Debian packages, and installing a missing one needs root.
 *
 *     node --conditions=source harness/install.ts
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

interface ForeignPackage {
  readonly name: string
  /** A file that shows whether the package is installed. */
  readonly file: string
  readonly purpose: string
}

const foreignPackages: readonly ForeignPackage[] = [
  {
    name: 'default-jdk-headless',
    file: '/usr/bin/javac',
    purpose: 'compiles and runs Java programs',
  },
  {
    name: 'zookeeper',
    file: '/usr/share/java/zookeeper.jar',
    purpose: 'the reference server and zkCli',
  },
  {
    name: 'libslf4j-java',
    file: '/usr/share/java/slf4j-simple.jar',
    purpose: "the reference server's log",
  },
  {
    name: 'zookeeper-bin',
    file: '/usr/lib/zookeeper/bin/cli_mt',
    purpose: "the C client's command line",
  },
  {
    name: 'libzookeeper-mt-dev',
    file: '/usr/include/zookeeper/zookeeper.h',
    purpose: 'the C client library',
  },
  {
    name: 'python3-kazoo',
    file: '/usr/lib/python3/dist-packages/kazoo/client.py',
    purpose: 'the Python client',
  },
  {
    name: 'python3-pure-sasl',
    file: '/usr/lib/python3/dist-packages/puresasl/client.py',
    purpose: 'SASL for the Python client',
  },
  { name: 'netcat-openbsd', file: '/bin/nc.openbsd', purpose: 'the commands of the guides' },
  {
    name: 'strace',
    file: '/usr/bin/strace',
    purpose: 'the order of system calls under crash tests',
  },
]

/** What only the tests of the recipes need. */
const curatorPackages: readonly ForeignPackage[] = [
  {
    name: 'libcurator-recipes-java',
    file: '/usr/share/java/curator-recipes.jar',
    purpose: "Apache Curator's recipes",
  },
  {
    name: 'libcurator-discovery-java',
    file: '/usr/share/java/curator-x-discovery.jar',
    purpose: "Apache Curator's service discovery",
  },
]

const kerberosPackages: readonly ForeignPackage[] = [
  { name: 'krb5-kdc', file: '/usr/sbin/krb5kdc', purpose: 'the Kerberos KDC' },
  { name: 'krb5-admin-server', file: '/usr/sbin/kadmin.local', purpose: 'creates principals' },
  { name: 'krb5-user', file: '/usr/bin/kinit', purpose: 'fills ticket caches' },
]

const imagePackages: readonly ForeignPackage[] = [
  { name: 'busybox', file: '/bin/busybox', purpose: "the container image's utilities" },
  {
    name: 'libgssapi-krb5-2',
    file: '/usr/share/doc/libgssapi-krb5-2',
    purpose: 'Kerberos in the image',
  },
  { name: 'netcat-openbsd', file: '/bin/nc.openbsd', purpose: 'health checks in the image' },
  { name: 'systemd', file: '/usr/bin/systemd-analyze', purpose: 'verifies the unit file' },
]

/** Where Debian installs Python libraries, and the tests that they include. */
export const pythonPackages = '/usr/lib/python3/dist-packages'

const pythonSuitePackages: readonly ForeignPackage[] = [
  pythonPackage('tooz', 'a third-party test suite'),
  pythonPackage('taskflow', 'a third-party test suite'),
  pythonPackage('pytest', 'runs those suites'),
  pythonPackage('pytest-timeout', 'limits the time of each test'),
  pythonPackage('mock', "kazoo's tests"),
  pythonPackage('gevent', "kazoo's tests"),
  pythonPackage('eventlet', "kazoo's tests"),
  pythonPackage('objgraph', "kazoo's tests"),
  pythonPackage('oslotest', 'the tests of tooz and taskflow'),
  pythonPackage('testscenarios', 'the tests of tooz and taskflow'),
  pythonPackage('testtools', 'the tests of tooz and taskflow'),
  pythonPackage('fixtures', 'the tests of tooz and taskflow'),
  pythonPackage('zake', 'the tests of tooz and taskflow'),
]

function pythonPackage(library: string, purpose: string): ForeignPackage {
  const name = `python3-${library}`
  return { name, file: `/usr/share/doc/${name}`, purpose }
}

/** Another test file may be installing at the same time. */
const waitForLock = ['-o', 'DPkg::Lock::Timeout=300']

/** @throws Error as {@link installForeignPrograms} does */
export function installCurator(): void {
  install([...foreignPackages, ...curatorPackages])
}

/** @throws Error as {@link installForeignPrograms} does */
export function installKerberos(): void {
  install(kerberosPackages)
}

/** @throws Error as {@link installForeignPrograms} does */
export function installImageTools(): void {
  install(imagePackages)
}

/** @throws Error as {@link installForeignPrograms} does */
export function installPythonSuites(): void {
  install([...foreignPackages, ...pythonSuitePackages])
}

/** @throws Error that says what is missing and how to get it, when apt-get cannot install it here */
export function installForeignPrograms(): void {
  install(foreignPackages)
}

function install(packages: readonly ForeignPackage[]): void {
  const missing = packages.filter(({ file }) => !existsSync(file))
  if (missing.length === 0) return
  const names = missing.map(({ name }) => name)
  const environment = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
  const installation = ['install', '--yes', '--no-install-recommends', ...waitForLock, ...names]
  for (const args of [['update'], installation]) {
    const result = spawnSync('apt-get', args, { env: environment, encoding: 'utf8' })
    if (result.status !== 0)
      throw new Error(refusal(missing, result.stderr ?? ''), { cause: result.error })
  }
}

function refusal(missing: readonly ForeignPackage[], detail: string): string {
  const wants = missing.map(({ name, purpose }) => `  ${name} (${purpose})`).join('\n')
  const last = detail.trim().split('\n').at(-1) ?? ''
  return (
    `the interop tests need these Debian packages, and apt-get could not install them:\n${wants}\n` +
    `apt-get said: ${last || 'nothing (is this Debian?)'}\n` +
    `Install them as root: apt-get install ${missing.map(({ name }) => name).join(' ')}`
  )
}

if (import.meta.main) installForeignPrograms()
