/*
 * A follower commits what it and its leader have on disk, without waiting for a commit message (ADR 72).
 *
 * One leader replicates a short log to two followers, until a quorum elects its successor. A log is
 * a prefix of the leader's, so a number describes it. docs/internals/models.md lists the assumptions.
 *
 * 1. The next leader has every entry that any server applies, before or after its election.
 * 2. A sync, or a session that moves to the leader, sees every entry that was applied anywhere before.
 *
 * Comments name the code in packages/consensus/src and packages/replica/src.
 */
#define ENTRIES 3
#define LEADER 2
#define NONE 255

/*
 * PLAIN and READS: a majority decides. Only the first has a damaged disk, and only the second has reads.
 * WEIGHTED: server 1 is a quorum alone. RECONFIGURED: it becomes one with entry 2.
 * INHERITED: entry 1 is from an earlier term, and server 1 has a rival entry from a term in between.
 */
mtype = { PLAIN, READS, WEIGHTED, RECONFIGURED, INHERITED }

mtype setting;
byte proposed, committed, durable[3];
byte offered[2], acked[2]; /* `acked` is what the leader has received. */
byte repairedAt[2]; /* A damaged server has no vote until this much is durable. */
bool isUnlinked[2], hasVoted[3], wasDamaged;
byte newest, inherited = NONE; /* the last entry applied anywhere, and the successor's log */
byte required, awaited = NONE; /* a read: what it must see, and what it waits for */

#define self _pid
#define max(a, b) ((a) > (b) -> (a) : (b))
#define isQuorum(a, b, leader) (setting == WEIGHTED -> (b) : (a) + (b) + (leader) >= 2)
#define isReconfigured(entry) (setting == RECONFIGURED && (entry) >= 2)
#define next max(committed + 1, (setting == INHERITED -> 2 : 0))
#define leads (!hasVoted[LEADER])
#define follows (!hasVoted[self] && !isUnlinked[self])
#define hasFaults (setting != READS && inherited == NONE)
#define mayVote(id) (repairedAt[id] == 0)

#ifndef WITHOUT_LEADER_FSYNC /* CommitOffers.turnEnded */
#define offer durable[LEADER]
#else
#define offer proposed
#endif

inline apply(entry) {
  printf("server %d applies entry %d\n", self, entry);
  newest = max(newest, entry);
  assert(newest <= inherited)
}

inline unlink() { isUnlinked[self] = true; acked[self] = 0 }

/* The voters have lost whatever was not durable, and the best of their logs wins. */
inline elect(a, b) {
  hasVoted[a] = true; hasVoted[b] = true; inherited = max(durable[a], durable[b]);
  inherited = (setting == INHERITED && hasVoted[1] && durable[1] == 0 && inherited < 2 -> 0 : inherited);
  printf("servers %d and %d elect a leader with %d entries\n", a, b, inherited);
  assert(newest <= inherited)
}

active [2] proctype Follower() {
  setting != 0;
end:
  do
  :: d_step { follows && durable[self] < proposed -> durable[self]++ }
  :: d_step { follows && mayVote(self) && acked[self] < durable[self] -> acked[self] = durable[self] }
  :: d_step {
      (leads && !isUnlinked[self] && mayVote(self) && offer > max(offered[self], committed)
#ifndef WITHOUT_PAIR_QUORUM /* CommitOffers.turnEnded */
      && isQuorum(self == 0, self == 1, true)
#endif
#ifndef WITHOUT_STABLE_CONFIGURATION /* CommitOffers.turnEnded */
      && (!isReconfigured(proposed) || isReconfigured(committed) && self == 1)
#endif
#ifndef WITHOUT_ESTABLISHED_LEADER /* Only a learner that serves gets offers. */
      && (setting != INHERITED || committed >= 2)
#endif
      ) -> offered[self] = offer; printf("the leader offers entry %d to server %d\n", offer, self)
    }
  :: d_step {
      (follows && mayVote(self) && newest < offered[self]
#ifndef WITHOUT_FOLLOWER_FSYNC /* isCommittedEarly */
      && newest < durable[self]
#endif
      ) -> apply(newest + 1)
    }
  :: d_step { follows && hasFaults -> printf("server %d loses its link\n", self); unlink() }
  :: d_step {
      setting == PLAIN && !wasDamaged && inherited == NONE ->
      printf("server %d loses its disk\n", self);
      wasDamaged = true; durable[self] = 0; repairedAt[self] = NONE; unlink()
    }
  :: d_step { leads && isUnlinked[self] && mayVote(self) -> isUnlinked[self] = false }
  :: d_step {
      (leads && isUnlinked[self] && mayVote(self) && !hasVoted[self] && durable[self] > committed
#ifndef WITHOUT_KEPT_OFFERS /* LearnerSync, LogSender */
      && offered[self] <= committed
#endif
      ) -> printf("a truncation or snapshot takes server %d back to the leader's last commit\n", self);
      durable[self] = committed
    }
  :: d_step {
      leads && isUnlinked[self] && !mayVote(self) -> isUnlinked[self] = false;
#ifndef WITHOUT_REPAIRED_TAIL /* LearnerSync, Admission */
      repairedAt[self] = proposed
#else
      repairedAt[self] = committed
#endif
    }
  :: d_step { follows && !mayVote(self) && durable[self] >= repairedAt[self] -> repairedAt[self] = 0 }
  od
}

active proctype Leader() {
  if :: setting = PLAIN :: setting = READS :: setting = WEIGHTED :: setting = RECONFIGURED :: setting = INHERITED fi;
end:
  do
  :: d_step { leads && proposed < ENTRIES -> proposed++ }
  :: d_step { leads && durable[LEADER] < proposed -> durable[LEADER] = proposed }
  :: d_step {
      leads && isQuorum(acked[0] >= next, acked[1] >= next, durable[LEADER] >= next) &&
      (!isReconfigured(next) || acked[1] >= next) -> committed = next; apply(committed)
    }
  :: d_step {
      setting == READS && awaited == NONE -> printf("a sync arrives\n"); required = newest;
#ifndef WITHOUT_SYNC_WAIT /* LeadingTerm.confirmLeadership */
      awaited = proposed
#else
      awaited = committed
#endif
    }
  :: d_step {
      setting == READS && awaited == NONE -> printf("a session moves\n"); required = newest; awaited = 0;
#ifndef WITHOUT_HANDSHAKE_WAIT /* LeaderSessions */
      awaited = (max(offered[0], offered[1]) > committed -> proposed : 0)
#endif
    }
  :: d_step { committed >= awaited -> assert(committed >= required); awaited = NONE; required = 0 }
  :: d_step { hasFaults && mayVote(0) && mayVote(1) -> elect(0, 1) }
  :: d_step { hasFaults && mayVote(1) -> elect(1, LEADER) }
  :: d_step { hasFaults && mayVote(0) && setting != WEIGHTED -> elect(0, LEADER) }
  :: d_step { hasFaults && (setting == WEIGHTED || isReconfigured(committed)) -> elect(1, 1) }
  od
}
