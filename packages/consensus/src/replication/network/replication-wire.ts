/** The members of the public `replicationWire` namespace. */
export {
  answerCodec,
  dataOf,
  helloCodec,
  type Join,
  joinCodec,
  Message,
  questionCodec,
  QuestionKind,
  welcomeCodec,
  wireVersion,
} from './messages.ts'
