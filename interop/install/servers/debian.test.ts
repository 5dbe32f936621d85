/** Installs the archive and the Debian package with the manual's commands, on machines without Node.js or a route to any other. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { block } from '../../runbooks/pages.ts'
import { machineRoot, Machines, servers } from './machines.ts'
import { dist, reference, shell, version } from './releases.ts'

const root = await machineRoot()
await shell(`${dist} --arch x64 --format tar deb`, join(root, 'root'))

const name = `quorate-${version}-linux-x64`
const deb = `release/quorate_${version}_amd64.deb`
const mainPid = 'systemctl show --value -p MainPID quorate'
const runtime = `readlink /proc/$(${mainPid})/exe`
const healthy = '. ~/quorate/env; until quorate status; do sleep 2; done'
const deploy = block('deploy', 'quorate certificates').replace(
  'END\n',
  '$&quorate.storage=rocksdb\n',
)

function useMachines(): Machines {
  const machines = new Machines()
  before(async () => {
    await machines.start(root)
    assert.equal(await machines.run('command -v node nodejs npm', 'zk1', 1), '')
    await machines.run(`cd release; sha256sum -c SHA256SUMS; ${reference('tar -x')}`)
  })
  after(() => machines.stop())
  return machines
}

async function assertEnsemble(machines: Machines): Promise<void> {
  assert.match(await machines.run(block('deploy', 'until scp')), /zk3:2281.*Failure tolerance: 1/s)
  await machines.run('. ~/quorate/env; quorate create /app kept')
  for (const facts of await machines.onServers(`cat /proc/$(${mainPid})/{cmdline,status,maps}`))
    assert.match(facts, /main\.js\0server.*Uid:\t[1-9].*Seccomp:\t2.*rocksdb-js\.node/s)
}

/** The console, a reload and a scheduled backup load chunks, libraries, a thread and a process that a server does not start with. */
async function assertLateLoads(machines: Machines): Promise<void> {
  const backups = '/var/lib/quorate/backups'
  await machines.onServers(
    `install -d -o quorate ${backups}; echo quorate.backup.dir=${backups} >> /etc/quorate/zoo.cfg`,
  )
  assert.equal(
    (await machines.run('. ~/quorate/env; quorate reload')).match(/applied +quorate.backup.dir/g)
      ?.length,
    3,
  )
  for (const host of servers) {
    const get = (path: string) =>
      machines.run(`curl -fsS --cacert quorate/ca.pem https://${host}:8080/${path}`)
    assert.match(await get(/assets\/main-\w+\.js/.exec(await get(''))![0]), /overview/)
  }
  await machines.run(
    `until for n in 1 2 3; do ssh zk$n find ${backups} -type f; done | grep snap; do sleep 2; done`,
  )
}

describe('the Debian package', () => {
  const machines = useMachines()
  const onFirst = (script: string, exitCode = 0) => machines.run(script, 'zk1', exitCode)

  it('installs a user, a unit and completion, and starts nothing', async () => {
    await onFirst(block('deploy', 'npm run dist').replace(/.*\nsudo /, ''))
    assert.equal(
      await onFirst('systemctl is-enabled quorate || systemctl is-active quorate', 3),
      'disabled\ninactive\n',
    )
    assert.equal(
      await onFirst(
        'dpkg --verify quorate; find /usr/lib/quorate ! -type l \\( ! -user root -o -perm /022 \\)',
      ),
      '',
    )
    assert.match(
      await onFirst('. /usr/share/bash-completion/completions/quorate; complete -p quorate'),
      /-F/,
    )
    assert.match(
      await onFirst(
        'cd /; runuser -u quorate -- quorate server --check /etc/quorate/zoo_sample.cfg',
      ),
      /no warnings/,
    )
  })

  it('runs three servers with TLS and RocksDB under systemd', async () => {
    await machines.run(deploy)
    await assertEnsemble(machines)
  })

  it('keeps running servers and their files through upgrades to a release that shares no file', async () => {
    const pids = await machines.onServers(mainPid)
    const outputs = await machines.onServers(`mkdir next; dpkg-deb --control ${deb} next/DEBIAN
      dpkg-deb --fsys-tarfile ${deb} | tar -xC next --exclude './usr/lib/quorate/package/*'
      install -D /bin/echo next/usr/lib/quorate/package/bin/quorate
      for n in 97 98 99; do
        sed -i "s/^Version:.*/Version: $n/" next/DEBIAN/control; dpkg-deb -Znone --build next; dpkg -i next.deb
      done
      quorate trees: $(ls -d /usr/lib/quorate/run-* | wc -l)`)
    // The running, the previous and the current one.
    for (const output of outputs) assert.match(output, /keeps its version.*^trees: 3$/ms)
    await assertLateLoads(machines)
    assert.deepEqual(await machines.onServers(mainPid), pids)
  })

  it('rolls back with the commands of the upgrade page', async () => {
    for (const host of servers) {
      await machines.run(block('upgrade', 'dpkg -i').replaceAll('zk1', host))
      assert.equal(
        await machines.run(runtime, host),
        await machines.run('realpath /usr/lib/quorate/current/runtime/node', host),
      )
    }
  })

  it('reloads through systemd, and is restarted after kill -9', async () => {
    await onFirst(`systemctl reload quorate; kill -9 $(${mainPid})`)
    await machines.run(healthy)
    assert.equal(await onFirst('systemctl show -p NRestarts quorate'), 'NRestarts=1\n')
  })

  it('restores a backup with the commands of its page', async () => {
    await machines.onServers('systemctl stop quorate')
    await machines.onServers(
      `mkdir old; mv /var/lib/quorate/* old\n${block('backup', 'version-2')}`,
    )
    await machines.run(
      'for n in 1 2 3; do ssh zk$n tar -cC old/backups . | ssh zk2 tar -xC /var/backups --one-top-level=quorate; done',
    )
    const restore = block('backup', 'quorate /var/lib/quorate --to-time').replace(
      /--to-time .*/,
      '--storage rocksdb',
    )
    await machines.run(restore, 'zk2')
    for (const host of servers) await machines.run('systemctl start quorate', host)
    assert.match(await machines.run(`${block('deploy', 'until scp')} quorate get /app`), /^kept/m)
  })

  it('removes a member, and takes it back with an empty disk', async () => {
    const [leave] = block('membership', 'quorate leave').split('\n')
    await machines.run(
      `${leave}; while systemctl is-active quorate; do sleep 0.2; done; rm -r /var/lib/quorate/*
      ${block('membership', 'version-2')} systemctl start quorate`,
      'zk3',
    )
    await machines.run(
      `. ~/quorate/env; until quorate status | grep 'tolerance: 1'; do sleep 2; done`,
    )
  })

  it("keeps the data through a purge of ZooKeeper's package and a restart of every server", async () => {
    await machines.onServers('apt purge -y zookeeper; systemctl stop quorate')
    for (const host of servers) await machines.run('systemctl start quorate', host)
    assert.match(await machines.run(`${healthy}; quorate get /app`), /^kept/m)
  })

  it('stops the server on removal, and keeps the data, the keys and the user after a purge', async () => {
    await onFirst('dpkg --remove quorate')
    await onFirst('systemctl is-active quorate', 3)
    await onFirst(
      'dpkg --purge quorate; id quorate; ls /var/lib/quorate/version-2/log.* /etc/quorate/{zoo.cfg,server-zk1.pem}',
    )
    assert.equal(await onFirst("find /usr /etc/systemd -name '*quorate*'"), '')
  })

  for (const prefix of ['/usr/local', '/usr'])
    it(`takes over from npm's layout in ${prefix} and a copied unit, and hands back`, async () => {
      const modules = `${prefix}/lib/node_modules`
      await onFirst(`mkdir -p ${modules}/quorate; cd ${modules}/quorate; tar -xf ~/release/${name}.tar.gz --strip-components 1
        mv runtime/node /usr/bin; ln -s $PWD/packages/cli/bin/quorate ${prefix}/bin
        cp share/quorate.service /etc/systemd/system; systemctl enable --now quorate`)
      await machines.run(healthy)
      assert.equal(
        /hides this package/.test(await onFirst(`dpkg -i ${deb}`)),
        prefix === '/usr/local',
      )
      const unit = '/etc/systemd/system/quorate.service'
      const isOwn = prefix === '/usr/local'
      if (isOwn) await onFirst(`echo '# edited' >>${unit}`)
      await onFirst(`cd release; ${reference('reenable')}`)
      await onFirst(`test ${isOwn ? '' : '!'} -e ${unit}`)
      assert.equal(await onFirst(runtime), '/usr/bin/node\n')
      await machines.run(block('upgrade', 'dpkg -i'))
      assert.match(
        await onFirst(`${runtime}; systemctl is-enabled quorate`),
        /^\/usr\/lib\/quorate.*\nenabled/,
      )

      await onFirst(`npm() { echo ${modules}; }; ${reference('npm root')}`)
      assert.match(await machines.run(`${healthy}; quorate get /app --server zk1:2281`), /^kept/m)
      assert.match(await onFirst(`dpkg --purge quorate; ${runtime}`), /^\/usr\/bin\/node$/m)
      await onFirst(
        'systemctl stop quorate; rm -r /usr/local/bin/quorate /etc/systemd/system/quorate.service.d',
      )
    })
})

describe('the archive', () => {
  const machines = useMachines()

  it('runs three servers with TLS, RocksDB and partition threads under systemd', async () => {
    await machines.onServers(`cd release; ${reference('tar -x')}${reference('useradd')}`)
    const partitions =
      'quorate.partitions=/t/*\nquorate.partitions.groups=1\nquorate.partitions.threads=true\n'
    await machines.run(deploy.replaceAll(/.*\.deb\b.*\n/g, '').replace('END\n', `$&${partitions}`))
    await assertEnsemble(machines)
  })

  it('keeps serving its own files and the console after the link has moved', async () => {
    await machines.onServers('ln -sf /bin/false /usr/local/bin/quorate')
    await assertLateLoads(machines)
  })

  it('is not unpacked over an installed release', async () => {
    assert.match(await machines.run(`cd release; ${reference('tar -x')}`, 'zk1', 1), /File exists/)
  })

  it("passes the caller's variables and descriptors to a locked command", async () => {
    const output = await machines.run(`. ~/quorate/env; PATH=/opt/${name}/bin:/usr/bin
      env a.b=c quorate lock /job -- bash -c 'printenv PATH a.b; command -v node; cat <&7' 7<<< inherited`)
    assert.equal(output, `/opt/${name}/bin:/usr/bin\nc\ninherited\n`)
  })

  it('starts servers and workers through links, from a path with spaces, beside a wrong Node.js', async () => {
    await machines.onServers('systemctl kill --signal KILL quorate; systemctl stop quorate')
    const output = await machines.run(`mv /opt/${name} '/opt/a b'; ln -s 'a b/bin/quorate' /opt/link
      ln -sf /opt/link /usr/local/bin/quorate; ln -s /bin/false /usr/local/bin/node
      PATH=/nowhere /opt/link --version
      quorate ensemble --size 3 > log &
      until grep 'connection string' log; do kill -0 $!; sleep 1; done
      quorate bench load --seconds 1 --threads 2
      kill $!; wait $!
      quorate simulate --seeds 1..2 --jobs 2 --duration-ms 500
      cd '/opt/a b'; runtime/node -p 'require("fs-native-extensions"); typeof require("koffi").load("libgssapi_krb5.so.2").func'`)
    assert.match(output, /connection string.*^function$/ms)
  })
})
