/**
 * The operator's machine and three servers: Debian roots without Node.js, each with its own systemd and sshd. They are connected only to
 * each other. Needs root, overlayfs and a mounted cgroup2 hierarchy.
 */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../../../harness/child-program.ts'
import { runChecked, runProgram } from '../../../harness/run-program.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { debianRoot, shell } from './releases.ts'

export const servers: readonly string[] = ['zk1', 'zk2', 'zk3']
const hosts = ['operator', ...servers]
const addressOf = (host: string) => `192.0.2.${hosts.indexOf(host) + 1}`

/** An application that needs ZooKeeper's unit, as Kafka's often does. */
const dependentUnit = `[Unit]
Requires=zookeeper.service
After=zookeeper.service
[Service]
ExecStart=sleep infinity
[Install]
WantedBy=multi-user.target`

/** Debian's ZooKeeper, with the configuration that it ships, and `broker.service` start at boot. */
export async function machineRoot(): Promise<string> {
  const root = await debianRoot(
    '--variant=apt --include=systemd,systemd-sysv,dbus,curl,openssh-server,rpm,zookeeperd',
  )
  await shell(
    `printf '%s %s\n' 127.0.0.1 localhost ${hosts.map((it) => `${addressOf(it)} ${it}`).join(' ')} > etc/hosts
    echo 'hosts: files' > etc/nsswitch.conf
    rm -rf etc/resolv.conf {etc,lib}/systemd/system/{sysinit,timers,getty}.target.wants lib/systemd/system/multi-user.target.wants
    echo '${dependentUnit}' > etc/systemd/system/broker.service
    chroot . systemctl enable broker
    mkdir -p root/.ssh
    chroot . ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
    cp root/.ssh/{id_ed25519.pub,authorized_keys}
    echo "* $(cat etc/ssh/ssh_host_ed25519_key.pub)" > root/.ssh/known_hosts
    echo 'KexAlgorithms curve25519-sha256' > root/.ssh/config`,
    root,
  )
  return root
}

export class Machines {
  readonly #initByHost = new Map<string, { holder: ChildProgram; pid: number }>()
  #cgroup: string | undefined

  async start(root: string, started: readonly string[] = servers): Promise<void> {
    const hierarchy = /(\S+) cgroup2 /.exec(readFileSync('/proc/mounts', 'utf8'))![1]!
    const own = /^0::(.*)/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))![1]!
    this.#cgroup = mkdtempSync(join(hierarchy, own, 'quorate-'))
    const directory = scratchDirectory('machines')
    for (const host of ['operator', ...started]) {
      mkdirSync(join(this.#cgroup, host))
      const script = `echo $$ > '${this.#cgroup}/${host}/cgroup.procs'
        exec unshare --cgroup --ipc --mount --net --pid --uts --kill-child bash "$@"`
      const args = ['-ec', script, 'sh', join(import.meta.dirname, 'boot.sh'), root, host]
      const holder = await ChildProgram.start({ command: 'sh', args, directory })
      await holder.awaitOutput(/^booting/m)
      const pid = Number(readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8'))
      assert.ok(pid > 0, holder.logTail())
      this.#initByHost.set(host, { holder, pid })
      if (host === 'operator') await this.#ip(host, 'link add lan type bridge')
      else
        await this.#ip('operator', `link add ${host} up master lan type veth peer lan netns ${pid}`)
      await this.#ip(host, `address add ${addressOf(host)}/24 dev lan`)
      await this.#ip(host, 'link set lan up')
    }
    for (const host of this.#initByHost.keys())
      await this.run('until systemctl is-active multi-user.target; do sleep 0.2; done', host)
  }

  /** Runs a script as root, and stops at the first command that fails. @returns standard output, followed by standard error */
  async run(script: string, host = 'operator', exitCode = 0): Promise<string> {
    const { status, text } = await this.#enter(script, host)
    if (status === exitCode) return text
    const journal = await this.#enter(
      'journalctl -n 20',
      host === 'operator' && this.#initByHost.has('zk1') ? 'zk1' : host,
    )
    return assert.fail(
      `${host}: ${script}\nended with ${status}:\n${text.slice(-4000)}\n${journal.text}`,
    )
  }

  onServers(script: string): Promise<readonly string[]> {
    return Promise.all(servers.map((host) => this.run(script, host)))
  }

  async stop(): Promise<void> {
    for (const { holder, pid } of this.#initByHost.values()) {
      process.kill(pid, 'SIGKILL')
      await holder.exited
    }
    if (this.#cgroup !== undefined)
      await runChecked(['find', this.#cgroup, '-type', 'd', '-delete'])
  }

  async #enter(script: string, host: string): Promise<{ status: number | null; text: string }> {
    const environment = [
      'env',
      '-iC',
      '/root',
      'HOME=/root',
      'PATH=/usr/local/bin:/usr/sbin:/usr/bin',
    ]
    const args = [
      '--all',
      this.#target(host),
      ...environment,
      'timeout',
      '150',
      'bash',
      '--norc',
      '-ec',
      script,
    ]
    const { status, output, errors } = await runProgram({
      command: 'nsenter',
      args,
      timeoutMs: 160_000,
    })
    return { status, text: output + errors }
  }

  #ip(host: string, words: string): Promise<string> {
    return runChecked(['nsenter', '--net', this.#target(host), 'ip', ...words.split(' ')])
  }

  #target(host: string): string {
    return `--target=${this.#initByHost.get(host)!.pid}`
  }
}
