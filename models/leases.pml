/*
 * Session leases (ADRs 54 and 66): a client stops relying on its session before a leader expires it.
 *
 * The model has one session and follows the connection that its client dialled last. Every other
 * connection, abandoned or earlier, is a handshake that can reach the leader at any time. Each
 * handshake gets either timeout, as if the servers' bounds differed.
 *
 * Any step can be delayed for any number of ticks, which covers slow links and paused processes.
 * A tick is a third of the short timeout. Defining a symbol of an #ifdef removes that one rule.
 */
#define SHORT 3
#define LONG 6
#define STEP 2 /* Longer than the manual allows, because a step's length must not matter for safety. */
#define NEVER LONG /* Ages stop here, where they justify nothing any more. */

#define min(a, b) ((a) < (b) -> (a) : (b))
#define max(a, b) ((a) > (b) -> (a) : (b))

mtype = { none, sent, accepted, open, touched, answered }

/* The current leader, and the log. */
byte expiresIn = SHORT
byte latestTimeout = SHORT
byte loggedTimeout = SHORT
bool isExpired /* The close is proposed. A later leader may commit it or truncate it. */

/* The server of the connection may still follow, or be, a leader that has been replaced. */
bool isDeposed
byte deposedAge
byte deposedTimeoutMax /* What that leader can grant without a commit. */

/* The connection, as ConnectionLeases sees it. */
mtype connection = none /* none, sent, accepted, open */
mtype round = none      /* none, sent, touched, answered */
byte ownTimeout
byte handshakeAge = NEVER
byte heardAge = NEVER
byte askedAge = NEVER
byte confirmedAge = NEVER

/* The client is a stock client or Quorate's. Its request is heard at once, which is the worst case. */
bool isStock
mtype request = none /* none, sent, answered */
byte reliesFor       /* For this many ticks, it believes that it holds its locks. */
byte stepsFor        /* For this many ticks, it is in a synchronous step, which nothing interrupts. */

inline grow(age) { age = min(age + 1, NEVER) }

/* SessionTracker.touch */
#ifdef WITHOUT_KEPT_DEADLINE
#define extendSession(by) expiresIn = by
#else
#define extendSession(by) expiresIn = max(expiresIn, by)
#endif

/* LeaderSessions.revalidate and reattach. A longer timeout is committed before the answer. */
inline acceptHandshake(granted) {
  latestTimeout = granted
  extendSession(granted)
#ifndef WITHOUT_LOGGED_TIMEOUT
  loggedTimeout = max(loggedTimeout, granted)
#endif
}

inline endRound() { round = none; askedAge = NEVER }

/* The client need not notice this. */
inline closeConnection() {
  connection = none; request = none; ownTimeout = 0
  handshakeAge = NEVER; heardAge = NEVER; confirmedAge = NEVER
  endRound()
}

/* A stock client gives its locks up when it disconnects. Quorate's client keeps its lease. */
inline dial(granted) {
  closeConnection()
  reliesFor = (isStock -> 0 : reliesFor)
  connection = sent; ownTimeout = granted; handshakeAge = 0
  printf("The client dials a server that grants %d\n", granted)
}

inline abandonedHandshake(granted) {
  acceptHandshake(granted)
  printf("An abandoned handshake for %d reaches the leader\n", granted)
}

/* The connect response is the first reply. */
inline beginLease() {
  connection = open; request = sent; heardAge = 0
#ifdef WITHOUT_HANDSHAKE_DOUBT
  confirmedAge = handshakeAge
#else
  /* The server's last receipt is older than its leader's replacement. */
  confirmedAge = max(handshakeAge, deposedAge)
#endif
}

/* LeaderSessions.touched, which extends by at least this much. A closing session is ignored in silence. */
inline touchSession() {
  if
  :: !isDeposed && !isExpired ->
#ifdef WITHOUT_CONNECTION_TIMEOUT
     extendSession(latestTimeout)
#else
     extendSession(ownTimeout)
#endif
  :: else
  fi
}

/* A receipt names no session, so it counts only while the session cannot have expired. */
#ifdef WITHOUT_LAPSE_CHECK
#define hasLapsed false
#else
#define hasLapsed (min(confirmedAge, handshakeAge) >= ownTimeout)
#endif

inline takeReceipt() {
  if
  :: hasLapsed -> closeConnection()
  :: else -> confirmedAge = min(confirmedAge, askedAge); handshakeAge = NEVER; endRound()
  fi
}

/* ConnectionLeases.termEnded. The connection is held, for any time, and resumed. */
inline joinNewLeader() {
  isDeposed = false; deposedAge = 0; deposedTimeoutMax = 0
  if
  :: connection != open -> closeConnection()
  :: else
  fi
#ifndef WITHOUT_ROUND_RESET
  endRound()
#endif
#ifndef WITHOUT_HANDSHAKE_RESET
  handshakeAge = NEVER
#endif
}

inline elect(keepsClose) {
  deposedTimeoutMax = (isDeposed -> deposedTimeoutMax : (isExpired -> 0 : loggedTimeout))
  isDeposed = true
  isExpired = isExpired && keepsClose
  latestTimeout = loggedTimeout
#ifndef WITHOUT_TIMEOUT_RESTART
  expiresIn = (isExpired -> 0 : loggedTimeout)
#endif
  printf("A new leader is elected\n")
}

#ifdef WITHOUT_QUORUM
#define mayConfirm true
#else
#define mayConfirm (!isDeposed)
#endif

#ifdef WITHOUT_OUTPUT_LIMIT
#define maySend true
#else
#define maySend (confirmedAge <= ownTimeout / 3)
#endif

/* The client's SessionLeases: what a reply promises, and how much of that has passed. */
#ifdef WITHOUT_TWO_THIRDS
#define promised ownTimeout
#else
#define promised (2 * ownTimeout / 3)
#endif

#ifdef WITHOUT_SEND_TIME
#define passed 0
#else
#define passed heardAge
#endif

/* OwnNode.isHeld reads the clock, because the timer of a paused process is late. */
#ifdef WITHOUT_CLOCK_CHECK
bool isTimerDue
#define isHeld (reliesFor > 0 || isTimerDue)
#else
#define isHeld (reliesFor > 0)
#endif

/* The application compares SessionLease.leftMs with the length of its next step. */
#ifdef WITHOUT_STEP_CHECK
#define mayStep isHeld
#else
#define mayStep (reliesFor >= STEP)
#endif

/* SharedSession.close. The leader proposes the close at once, which is the worst case. */
inline closeSession() {
#ifndef WITHOUT_CLOSE_NOTICE
  reliesFor = 0
#endif
  isExpired = true
  printf("The client closes its session\n")
}

#define isSafe (!(isExpired && (isHeld || stepsFor > 0)))

active proctype system() {
  if
  :: isStock = true; printf("The client is a stock client\n")
  :: isStock = false; printf("The client is Quorate's\n")
  fi
  do
  :: assert(isSafe)

  :: d_step {
       grow(handshakeAge); grow(heardAge); grow(askedAge); grow(confirmedAge)
       deposedAge = (isDeposed -> min(deposedAge + 1, NEVER) : 0)
       expiresIn = max(expiresIn - 1, 0)
#ifdef WITHOUT_CLOCK_CHECK
       isTimerDue = isTimerDue || (!isStock && reliesFor == 1)
#endif
       reliesFor = max(reliesFor - 1, 0)
       stepsFor = max(stepsFor - 1, 0)
       printf("A tick passes\n")
     }

  /* Leaders */
  :: d_step { expiresIn == 0 && !isExpired -> isExpired = true; printf("The session expires\n") }
  :: d_step { elect(true) }
  :: d_step { isExpired -> elect(false) }
  :: d_step { isDeposed -> joinNewLeader(); printf("The server joins the new leader\n") }

  /* Handshakes */
  :: d_step { dial(SHORT) }
  :: d_step { dial(LONG) }
  :: d_step { !isExpired -> abandonedHandshake(SHORT) }
  :: d_step { !isExpired -> abandonedHandshake(LONG) }
  :: d_step {
       connection == sent && !isDeposed && !isExpired ->
       acceptHandshake(ownTimeout); connection = accepted; printf("The leader accepts the handshake\n")
     }
  :: d_step {
       connection == sent && isDeposed && ownTimeout <= deposedTimeoutMax ->
       connection = accepted; printf("The deposed leader accepts the handshake\n")
     }
  :: d_step { connection == accepted -> beginLease(); printf("The server opens the lease\n") }

  /* A round of confirmation */
  :: d_step {
       round == none && heardAge < confirmedAge ->
       round = sent; askedAge = heardAge; printf("The server reports the activity\n")
     }
  :: d_step { round == sent -> touchSession(); round = touched; printf("Its leader hears that\n") }
  :: d_step { round == touched && mayConfirm -> round = answered; printf("Its leader sends a receipt\n") }
  :: d_step { round == answered -> takeReceipt(); printf("The receipt arrives\n") }

  /* A stock client trusts any byte, even an event, for two thirds of the timeout. */
  :: d_step {
       connection == open && (isStock || request == none) ->
       request = sent; heardAge = 0; printf("The client pings\n")
     }
  :: d_step {
       isStock && connection == open && maySend ->
       reliesFor = 2 * ownTimeout / 3; printf("The client receives output\n")
     }

  /* Quorate's client need not be punctual. It may get late output, and may read it late. */
  :: d_step {
       !isStock && request == sent && (maySend || heardAge >= confirmedAge) ->
       request = answered; printf("The server replies\n")
     }
  :: d_step {
       request == answered ->
       request = none; reliesFor = max(reliesFor, promised - passed); printf("The client reads the reply\n")
     }
#ifdef WITHOUT_CLOCK_CHECK
  :: d_step { isTimerDue -> isTimerDue = false; printf("The client runs its timer\n") }
#endif

  /* The application */
  :: d_step { !isStock && stepsFor == 0 && mayStep -> stepsFor = STEP; printf("A step begins\n") }
  :: d_step { !isStock && stepsFor == 0 -> closeSession() }; assert(isSafe); break
  od
}
