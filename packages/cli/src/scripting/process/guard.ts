/**
 * A process that kills a job if this process dies first. It is a shell script, so it needs little memory and works even if Quorate's
 * files have been replaced meanwhile. A system without a shell gets no guard.
 */
import { type ChildProcess, spawn } from 'node:child_process'

/**
 * $1 is the job's ID, and $2 the session in which that marks a member. The script selects the same processes as `Job`. It suspends each
 * one as it finds it, so that none can fork or lose its parent, and kills them when a pass finds no more. Until the command's process
 * ID has arrived, the job's ID counts in every session.
 */
const script = `trap '' HUP INT QUIT TERM USR1 USR2 ALRM
id=$1 shared=$2 root= known=
while read -r first rest; do
  [ "$first" ] || exit
  root=$first known=$rest
done
table() {
  [ -r /proc/self/stat ] || { ps -A -o pid= -o ppid= -o pgid=; return; }
  for directory in /proc/[0-9]*; do
    read -r stat < "$directory/stat" || continue
    set -- \${stat##*) }
    echo "\${directory#/proc/} \${2:-0} \${4:-0} \${20}"
  done
}
is_member() {
  case " $found " in *" $pid "*) return 1 ;; *" $parent "* | *" $session "*) return ;; esac
  case ",$known," in *",$pid $started,"*) return ;; esac
  [ -z "$root" ] || [ "$session" = "$shared" ] && grep -qF "$id" "/proc/$pid/environ"
}
found=$root passes=0
kill -s STOP $found
while [ $((passes += 1)) -le 40 ]; do
  before=$found
  found=$(table | {
    while read -r pid parent session started; do
      is_member && { kill -s STOP "$pid"; found="$pid $found"; }
    done
    echo "$found"
  })
  [ "$found" = "$before" ] && break
done
kill -s KILL $found`

export class Guard implements Disposable {
  readonly #process: ChildProcess

  /** @param sharedSession this process's session, if the job runs in it */
  constructor(jobId: string, sharedSession: number | undefined) {
    const args = ['-c', script, 'job-guard', jobId, String(sharedSession ?? 'none')]
    this.#process = spawn('/bin/sh', args, { stdio: ['pipe', 'ignore', 'ignore'], detached: true })
    this.#process.on('error', () => {}).unref()
    this.#process.stdin?.on('error', () => {})
  }

  /** @param identities those of the job's processes that are known so far */
  watch(commandPid: number, identities: Iterable<string> = []): void {
    this.#process.stdin?.write(`${commandPid} ${[...identities].join()}\n`)
  }

  /** Ends the guard and leaves the job's processes alone. */
  [Symbol.dispose](): void {
    this.#process.stdin?.end('\n')
  }
}
