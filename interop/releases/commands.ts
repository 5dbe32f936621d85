/** The commands that every version runs in this order, against its own standalone server. */
import { digestId } from '@quorate/protocol'

/** Each user's password is its name. */
const entry = (user: string, perms: string): string =>
  `digest:${digestId(`${user}:${user}`)}:${perms}`

/** The values of the words that start with `$`. */
export const variables: Readonly<Record<string, string>> = {
  $team: [entry('owner', 'cdrwa'), entry('writer', 'cdrw'), entry('reader', 'r')].join(','),
  $padded: 'ip:127.0.0.1:cdrwa ,world:anyone:r\r',
}

const exported = [
  '',
  '/runs',
  '/runs/run-1798675200',
  '/events',
  '/events/at-1790098765432',
  '/jobs',
  '/jobs/job-0000000041',
]

/** The files in the working directory. */
export const files: Readonly<Record<string, string>> = {
  'version-1.json': JSON.stringify({
    format: 'quorate-export',
    version: 1,
    root: '/imported',
    nodes: exported.map((path) => ({ path: `/imported${path}`, data: path })),
  }),
  'truncated.json': '{"format":"quorate-export","version":1,"root":"/truncated","nodes":[',
  'valid.cfg':
    'dataDir=data\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n',
  'invalid.cfg': 'dataDir=data\ntickTime=soon\n',
}

/** A line that starts with `USER:` runs with that login. */
export const commands: readonly string[] = `
status --json
create /app/config one --parents --json
create /app/config again
create /missing/child x
create /app/job- x --sequential --json
create /app/container x --container
create /app/lease x --ttl 1h
create /app/both x --container --sequential
set /app/config two --if-version 0 --json
set /app/config stale --if-version 0
set /app/new/mode active --create --json
get /app/config --json
get /missing --json
stat /app/lease --json
ls /app --recursive --json
history /app/config --json
delete /app/new
delete /app/new --recursive --json
du /app --json

owner: create /team/value one --parents --acl $team
owner: create /team/own x --acl auth::cdrwa
writer: set /team/value two --json
writer: set /team/added x --create
writer: shell setAcl /team/value world:anyone:r
writer: export /team --skip-unreadable --without-acls
reader: get /team/value --json
reader: set /team/value three
reader: delete /team/value
get /team/value
history /team/value --json

shell create /acl x
shell setAcl /acl ip:127.0.0.1:cdrwa,world:anyone:r,
shell create /acl/commas x ,ip:127.0.0.1:cdrwa,,world:anyone:r
shell create /acl/padded x $padded
shell create /acl/empty x ,
shell create /acl/bad-entry x world:anyone:r,bad
shell create /acl/bad-letter x world:anyone:rx
shell create /acl/bad-word x world:anyone:r ip:127.0.0.1:a
create /acl/option x --acl world:anyone:r,
create /acl/repeated x --acl world:anyone:r --acl ip:127.0.0.1:a
shell setquota -n 100 /app
shell deleteall /missing

export /app
owner: export /team --output team.json
owner: import team.json --to /copies/team
owner: import team.json
import version-1.json
import truncated.json
create /imported/runs/next- x --sequential --json
create /imported/events/next- x --sequential --json
create /imported/jobs/job- x --sequential --json

lock /locks/job -- true
writer: lock /team/lock -- false
reader: lock /team/denied -- true
elect /leaders/job first -- true
elect /leaders/job --leader --json

super: limits set --path /later --requests 500
super: limits set --identity digest:batch --bytes 10MB --report-only
super: limits set --address 192.0.2.0/24 --sessions 5
super: limits remove --address 192.0.2.0/24
super: limits list --json
super: limits set --path /app/* --requests 500
super: limits remove --path /app/*
writer: limits set --path /app --requests 1

super: backup backup.snap
reader: backup denied.snap
snapshot --verify backup.snap
restore backup.snap restored
server valid.cfg --check
server invalid.cfg --check
certificates --client first
certificates localhost --out tls
certificates --client second --out tls
unknown
`
  .split('\n')
  .filter((line) => line !== '')
