import { testMutants } from '../mutant-suite.js'

testMutants('paxos', {
  'promise: accepted.ballot > round.highest ⇒ accepted.ballot >= round.highest': 'A ballot has only one value.',
  'prepare: ballot <= promised ⇒ ballot < promised': 'Only its own proposer repeats a ballot, and it counts each acceptor once.',
  'accept: proposal.ballot < promised ⇒ proposal.ballot !== promised':
    'Refusing is always safe, and the majority that promised this ballot still accepts it.',
})
