/*
 * Held connections, takeover fences and outcome queries (ADRs 16, 38 and 56).
 *
 * One client pipelines writes, and may leave a server without that server noticing. Consensus is
 * one log with an uncommitted tail. docs/internals/models.md lists the assumptions. Properties:
 *
 * 1. A write is committed at most once, and in the order in which the client made it.
 * 2. The answer to a sync or a query follows every write of an earlier connection that ever commits.
 * 3. A write that the client sees succeed is committed.
 *
 * Comments name the code in packages/replica/src that implements each step and rule.
 */
#ifndef CONNECTIONS
#define CONNECTIONS 2
#endif
#ifndef FAULTS
#define FAULTS 2 /* elections and broken links */
#endif
#define WRITES 2
#define SERVERS 2 /* those that the client uses; another one may lead */
#define CAPACITY (2 * CONNECTIONS + 2 * FAULTS + 2 * WRITES) /* An overflow of the log is an error. */
#define NONE 255

mtype = { CLOSED, CONNECTING, OPEN, HELD, TAKEOVER_FENCE, WRITE, SYNC, QUERY }

/* `origin` numbers a connection. Servers recognise their own fences, but a write only by its cxid. */
typedef Transaction { mtype kind; byte origin, write, cxid; bool isMoved }
typedef Connection {
  mtype phase = CLOSED, question; /* The question is an unanswered SYNC or QUERY, or 0. */
  byte number, base; /* The write `base + 1` has the cxid 1, as after a takeover by another process. */
  byte sent, submitted, answered; /* the last cxid that has reached each stage */
  byte syncedAt = NONE; /* the log position after which the leader's answer to a sync arrives */
  bool isAsked, needsTakeoverFence, awaitsTakeoverFence, isSuperseded
}
typedef Server { byte applied; bool isInTerm = true, isLinked = true, hasMissedElection }

Transaction entries[CAPACITY];
Connection connections[SERVERS];
Server servers[SERVERS];
byte logged, committed, faults;
byte leader = NONE, owner = 0; /* servers */
byte current, settled; /* the client's connection, and the last one whose question was answered */
byte lastSent, lastAbandoned, lastCommitted; /* writes, numbered from 1 */
hidden int at;

#define self _pid
#define server servers[self]
#define connection connections[self]
#define entry entries[server.applied]
#define hasClient (connection.number == current)
#define isAcceptedWrite(it) (it.kind == WRITE && !it.isMoved)
#define mustAsk(request) (connection.phase == OPEN && connection.question == request && !connection.isAsked)
#define isOwnEntry (entry.kind != WRITE -> entry.origin == connection.number : \
  !connection.awaitsTakeoverFence && entry.cxid == connection.answered + 1 && entry.cxid <= connection.submitted)

inline release(it) {
  it.phase = CLOSED; it.question = 0; it.number = 0; it.base = 0; it.sent = 0; it.submitted = 0;
  it.answered = 0; it.syncedAt = NONE; it.isAsked = false; it.isSuperseded = false;
  it.needsTakeoverFence = false; it.awaitsTakeoverFence = false
}

/* The leader logs a request, unless it is lost. The first request of an epoch claims the session. */
inline submit(request, writeNumber, requestCxid) {
  if
  :: server.isLinked ->
    printf("the leader logs a %e of connection %d\n", request, connection.number);
    entries[logged].kind = request; entries[logged].origin = connection.number;
    entries[logged].write = writeNumber; entries[logged].cxid = requestCxid;
    owner = (owner == NONE -> self : owner);
#ifndef WITHOUT_OWNER_CHECK /* ownerError */
    entries[logged].isMoved = (owner != self);
#endif
    logged++
  :: else
  fi
}

inline fenceTakeover() { /* #fenceTakeover of LearnerAuthority and LeaderAuthority */
  if
  :: connection.needsTakeoverFence ->
    connection.needsTakeoverFence = false; connection.awaitsTakeoverFence = true;
    submit(TAKEOVER_FENCE, 0, 0)
  :: else
  fi
}

/* After a query, the client sends the writes that were never applied again. */
inline answerQuestion() {
  if
  :: hasClient ->
    printf("server %d answers the %e\n", self, connection.question);
    for (at : server.applied .. committed - 1) { assert(!isAcceptedWrite(entries[at])) } /* property 2 */
    lastSent = (lastCommitted > lastAbandoned -> lastCommitted : lastAbandoned);
    connection.base = lastSent; settled = current
  :: else
  fi;
  connection.question = 0; connection.isAsked = false
}

inline apply() { /* `deliver` of the authorities, and ConnectionHold.applied */
  printf("server %d applies the %e of connection %d\n", self, entry.kind, entry.origin);
  if
  :: isOwnEntry ->
    if
#ifndef WITHOUT_CLOSE_ON_FAILED_FENCE /* #fenceTakeover */
    :: entry.isMoved && entry.kind == TAKEOVER_FENCE -> release(connection)
#endif
    :: entry.isMoved && entry.kind != TAKEOVER_FENCE -> release(connection)
    :: !entry.isMoved && entry.kind == TAKEOVER_FENCE ->
      connection.awaitsTakeoverFence = false; connection.isSuperseded = false
    :: !entry.isMoved && entry.kind == QUERY && connection.phase == OPEN -> answerQuestion()
    :: isAcceptedWrite(entry) && connection.phase == OPEN -> connection.answered++
#ifndef WITHOUT_ANSWER_WHILE_HELD /* ConnectionHold.#answer */
    :: isAcceptedWrite(entry) && connection.phase == HELD -> connection.answered++
#endif
    :: else
    fi
#ifndef WITHOUT_RELEASE_ON_MISSED_MOVE /* ConnectionHold.applied */
  :: !isOwnEntry && !entry.isMoved && connection.phase == HELD -> release(connection)
#endif
#ifndef WITHOUT_LEARNER_NOTICING_MOVE /* ClientService.otherTxnApplied */
  :: !isOwnEntry && !entry.isMoved && connection.phase == OPEN && leader != self -> connection.isSuperseded = true
#endif
  :: else
  fi;
  server.applied++
}

inline resume() { /* ConnectionHold.#resume submits the unanswered requests again. */
  printf("server %d resumes connection %d\n", self, connection.number);
  connection.phase = OPEN; connection.submitted = connection.answered;
  connection.isAsked = false; connection.awaitsTakeoverFence = false;
#ifndef WITHOUT_FENCE_AFTER_RESUME /* LearnerAuthority.resume and LeaderSessions.resume */
  connection.needsTakeoverFence = true;
#endif
#ifdef WITHOUT_RESUME_KEEPING_OWNER /* Neither of them revalidates the session. */
  owner = self
#endif
}

/* Handshakes closes the session's earlier connection to this server. Only a query rescues its writes. */
inline reconnect(firstRequest) {
  release(connection); current++;
  printf("the client opens connection %d to server %d\n", current, self);
  lastAbandoned = (firstRequest == QUERY -> lastAbandoned : lastSent);
  connection.phase = CONNECTING; connection.number = current; connection.base = lastSent;
  connection.question = firstRequest; connection.needsTakeoverFence = true
}

inline copy(to, from) {
  to.kind = from.kind; to.origin = from.origin; to.write = from.write; to.cxid = from.cxid; to.isMoved = from.isMoved
}

/* This only keeps the search small: it forgets the entries that no connection can depend on. */
inline compact() {
  for (at : 0 .. SERVERS - 1) {
    if
    :: current == CONNECTIONS && connections[at].phase == CLOSED ->
      servers[at].applied = committed; servers[at].isInTerm = true; servers[at].isLinked = true;
      servers[at].hasMissedElection = false; leader = (leader == at -> NONE : leader)
    :: else
    fi
  }
  do
  :: committed > 0 && servers[0].applied > 0 && servers[1].applied > 0 ->
    for (at : 1 .. logged) { copy(entries[at - 1], entries[at]) }
    for (at : 0 .. SERVERS - 1) {
      servers[at].applied--;
      if :: connections[at].syncedAt > 0 && connections[at].syncedAt != NONE -> connections[at].syncedAt-- :: else fi
    }
    logged--; committed--
  :: else -> break
  od; skip
}

active [SERVERS] proctype replica() provided (current > 0) {
end:
  do
  /* The client's steps. A request that it has sent can be submitted at any later time. */
  :: d_step { server.isInTerm && current < CONNECTIONS -> reconnect(0); compact() }
  :: d_step { server.isInTerm && current < CONNECTIONS -> reconnect(SYNC); compact() }
  :: d_step { server.isInTerm && current < CONNECTIONS -> reconnect(QUERY); compact() }
  :: d_step { hasClient && connection.phase != CONNECTING && !connection.question && lastSent < WRITES ->
      lastSent++; connection.sent++; printf("the client sends write %d\n", lastSent) }
  :: d_step { hasClient &&
#ifndef WITHOUT_WITHHELD_OUTPUT /* FrontConnection.flush */
      connection.phase != HELD &&
#endif
      connection.answered > 0 -> assert(connection.base + connection.answered <= lastCommitted) } /* property 3 */

  /* LeaderSessions accepts a handshake, even if the client has abandoned it or the leader is deposed. */
  :: d_step { connection.phase == CONNECTING && (server.isLinked || server.hasMissedElection) ->
      printf("server %d accepts connection %d\n", self, connection.number);
      connection.phase = OPEN; owner = (server.isLinked -> self : owner) }
  :: d_step { connection.phase == OPEN && connection.submitted < connection.sent ->
#ifndef WITHOUT_FENCE_BEFORE_WRITE /* LearnerAuthority.#forward and LeaderAuthority.write */
      fenceTakeover();
#endif
      connection.submitted++; submit(WRITE, connection.base + connection.submitted, connection.submitted) }
  :: d_step { mustAsk(SYNC) ->
#ifndef WITHOUT_FENCE_BEFORE_SYNC /* LearnerAuthority.#sync and LeaderAuthority.confirmRead */
      fenceTakeover();
#endif
      connection.isAsked = true; connection.syncedAt = (server.isLinked -> logged : NONE) }
  :: d_step { mustAsk(QUERY) ->
#ifndef WITHOUT_FENCE_BEFORE_OUTCOMES /* OutcomeHandler.ask */
      fenceTakeover(); connection.isAsked = true; submit(QUERY, 0, 0) }
#else
      answerQuestion() }
#endif
  /* Between terms, a server may also apply the uncommitted tail. */
  :: d_step { server.isLinked && server.applied < committed || !server.isInTerm && server.applied < logged ->
      apply(); compact() }
  :: d_step { server.applied >= connection.syncedAt -> connection.syncedAt = NONE;
      if :: connection.phase == HELD -> resume() :: else -> answerQuestion() fi }

  :: d_step { server.isLinked && leader != self && connection.phase != CLOSED && faults < FAULTS ->
      printf("the link of server %d breaks\n", self); server.isLinked = false; faults++ }
  :: d_step { server.isInTerm && !server.isLinked -> /* ConnectionHold.begin */
      printf("server %d ends its term\n", self); server.isInTerm = false; connection.syncedAt = NONE;
      if
      :: connection.phase == CONNECTING || connection.isSuperseded -> release(connection); compact()
      :: else -> connection.phase = (connection.phase == CLOSED -> CLOSED : HELD)
      fi }
  :: atomic { !server.isInTerm && server.applied == committed -> /* ConnectionHold.resume */
      if :: server.hasMissedElection && leader == NONE && owner == NONE -> leader = self :: skip fi;
      printf("server %d starts a term (is leader: %d)\n", self, leader == self);
      if
      :: connection.phase != HELD
#ifndef WITHOUT_REJOIN_BARRIER /* Under the same leader, the first copies may still be committed. */
      :: connection.phase == HELD && !server.hasMissedElection -> connection.syncedAt = logged
#endif
      :: else -> resume()
      fi;
      server.isInTerm = true; server.isLinked = true; server.hasMissedElection = false }
  od
}

active proctype consensus() {
  atomic { if :: leader = 0 :: leader = 1 :: skip fi; connections[0].phase = OPEN; connections[0].number = 1; current = 1 }
end:
  do
  :: d_step { committed < logged ->
      if
      :: isAcceptedWrite(entries[committed]) -> at = entries[committed].write;
        printf("write %d of connection %d is committed\n", at, entries[committed].origin);
        assert(at == lastCommitted + 1 || at > lastCommitted && at <= lastAbandoned + 1); /* property 1 */
        assert(entries[committed].origin >= settled); /* property 2 */
        lastCommitted = at
      :: else
      fi;
      committed++; compact() }
  /* An election. The part of the tail that the new leader inherits is committed just before. */
  :: d_step { faults < FAULTS -> printf("an election truncates %d entries\n", logged - committed);
      for (at : committed .. logged - 1) { copy(entries[at], entries[logged]) }
      for (at : 0 .. SERVERS - 1) {
        if
#ifndef WITHOUT_LEADER_NOTICING_MOVE /* LeaderAuthority.termEnded */
        :: leader == at && connections[at].phase == OPEN && owner != NONE && owner != at -> connections[at].isSuperseded = true
#endif
#ifndef WITHOUT_RELEASE_ON_TRUNCATION /* TermHost.ledgerChanges */
        :: servers[at].applied > committed -> release(connections[at])
#endif
        :: else
        fi;
        servers[at].applied = (servers[at].applied > committed -> committed : servers[at].applied);
        servers[at].isLinked = false; servers[at].hasMissedElection = true; connections[at].syncedAt = NONE
      }
      logged = committed; leader = NONE; owner = NONE; faults++; compact() }
  od
}
