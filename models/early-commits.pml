/*
 * A follower commits what it and its leader have on disk, without waiting for a commit message (ADR 72).
 *
 * One leader replicates a short log to two followers, until a quorum elects its successor. A log is
 * a prefix of the leader's, so a number describes it. docs/internals/models.md lists the assumptions.
 *
 * 1. The next leader has every entry that any server applies, before or after its election.
 * 2. A sync sees every entry that was applied anywhere before.
 * 3. A session that moves sees every entry that it has seen before, although its client names no zxid.
 * 4. Once the followers that it has used have answered a ping, that session waits for no disk.
 *
 * Comments name the code in packages/consensus/src and packages/replica/src.
 */
#define ENTRIES (setting == MOVES -> 2 : 3)
#define LEADER 2
#define NONE 255

/*
 * PLAIN, READS and MOVES: a majority decides. They have a damaged disk, syncs and a moving session, respectively.
 * WEIGHTED: server 1 is a quorum alone. RECONFIGURED: it becomes one with entry 2.
 * INHERITED: entry 1 is from an earlier term, and server 1 has a rival entry from a term in between.
 */
mtype = { PLAIN, READS, MOVES, WEIGHTED, RECONFIGURED, INHERITED }

mtype setting;
byte proposed, committed, durable[3];
byte offered[2], acked[2]; /* `acked` is what the leader has received. */
byte repairedAt[2]; /* A damaged server has no vote until this much is durable. */
bool isUnlinked[2], hasVoted[3], wasDamaged;
byte newest, inherited = NONE; /* the last entry applied anywhere, and the successor's log */
byte required, awaited = NONE; /* a read: what it must see, and what it waits for */
bool hasUsed[2], isRecorded[2]; /* the followers at which the session may have a connection, and the leader's record */
bool isOfferLinked[2]; /* The connection that carried the offer is open. */
bool isMoving, isPinged[2];
byte owed[2]; /* what the handshake waits for on account of each follower */

#define self _pid
#define max(a, b) ((a) > (b) -> (a) : (b))
#define min(a, b) ((a) < (b) -> (a) : (b))
#define isQuorum(a, b, leader) (setting == WEIGHTED -> (b) : (a) + (b) + (leader) >= 2)
#define isReconfigured(entry) (setting == RECONFIGURED && (entry) >= 2)
#define next max(committed + 1, (setting == INHERITED -> 2 : 0))
#define leads (!hasVoted[LEADER])
#define follows (!hasVoted[self] && !isUnlinked[self])
#define hasFaults (setting != READS && setting != MOVES && inherited == NONE)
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

inline unlink() { isUnlinked[self] = true; acked[self] = 0; isOfferLinked[self] = false }

inline ping(id) {
  isPinged[id] = offered[id] > committed;
#ifndef WITHOUT_SKIPPED_FOLLOWERS /* LeaderSessions */
  isPinged[id] = isPinged[id] && isRecorded[id];
#endif
#ifndef WITHOUT_HANDSHAKE_WAIT /* LeaderSessions */
  owed[id] = (isPinged[id] -> offered[id] : 0)
#endif
}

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
      && (setting != MOVES || isOfferLinked[self] || offered[self] <= committed)
      ) -> offered[self] = offer; isOfferLinked[self] = setting == MOVES;
      printf("the leader offers entry %d to server %d\n", offer, self)
    }
  :: d_step {
      (follows && mayVote(self) && newest < offered[self]
#ifndef WITHOUT_FOLLOWER_FSYNC /* isCommittedEarly */
      && newest < durable[self]
#endif
      ) -> apply(newest + 1)
    }
  :: d_step {
      setting == MOVES && !isMoving -> printf("server %d revalidates the session\n", self);
#ifdef WITHOUT_EARLIER_FOLLOWERS /* Session.learnerBits: the client may have abandoned this handshake. */
      isRecorded[1 - self] = false;
#endif
      hasUsed[self] = true; isRecorded[self] = true
    }
  :: d_step { hasUsed[self] && !isMoving -> required = max(required, min(offered[self], durable[self])) }
  :: d_step {
      (isPinged[self] && follows
#ifndef WITHOUT_SAME_CONNECTION /* CommitOffers.catchUp */
      && isOfferLinked[self]
#endif
      ) -> printf("server %d answers a ping\n", self); isPinged[self] = false;
#ifndef WITHOUT_FRESH_PING /* CommitOffers.catchUp: the answer follows the earlier acknowledgements on its connection. */
      acked[self] = (isOfferLinked[self] -> durable[self] : acked[self]);
#endif
#ifndef WITHOUT_ACKNOWLEDGED_BOUND /* CommitOffers.catchUp */
      owed[self] = min(owed[self], acked[self])
#endif
    }
  :: d_step { follows && (hasFaults || setting == MOVES && self == 0) -> printf("server %d loses its link\n", self); unlink() }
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
#ifndef WITHOUT_REPAIRED_TAIL /* LearnerSync, VoteRestoration */
      repairedAt[self] = proposed
#else
      repairedAt[self] = committed
#endif
    }
  :: d_step { follows && !mayVote(self) && durable[self] >= repairedAt[self] -> repairedAt[self] = 0 }
  od
}

active proctype Leader() {
  if
  :: setting = MOVES :: setting = PLAIN :: setting = READS :: setting = WEIGHTED :: setting = RECONFIGURED :: setting = INHERITED
  fi;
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
      setting == MOVES && proposed == 0 -> printf("server 0 has held the session through the election\n"); hasUsed[0] = true;
#ifndef WITHOUT_INHERITED_SESSIONS /* LeaderSessions */
      isRecorded[0] = true; isRecorded[1] = true
#endif
    }
  :: d_step { setting == MOVES && !isMoving -> printf("the session moves\n"); isMoving = true; ping(0); ping(1) }
  :: d_step {
      isMoving && !(isRecorded[0] && isPinged[0]) && !(isRecorded[1] && isPinged[1]) ->
      assert(max(owed[0], owed[1]) <= max(committed, min(durable[LEADER], max(durable[0], durable[1]))))
    }
  :: d_step {
      isMoving && committed >= max(owed[0], owed[1]) -> assert(committed >= required);
      isMoving = false; required = 0; owed[0] = 0; owed[1] = 0; isPinged[0] = false; isPinged[1] = false
    }
  :: d_step { committed >= awaited -> assert(committed >= required); awaited = NONE; required = 0 }
  :: d_step { hasFaults && mayVote(0) && mayVote(1) -> elect(0, 1) }
  :: d_step { hasFaults && mayVote(1) -> elect(1, LEADER) }
  :: d_step { hasFaults && mayVote(0) && setting != WEIGHTED -> elect(0, LEADER) }
  :: d_step { hasFaults && (setting == WEIGHTED || isReconfigured(committed)) -> elect(1, 1) }
  od
}
