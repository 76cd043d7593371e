//! The Paxos of docs/guides/actors.md, on ordered links without faults. It searches every state on one thread, for ../model.ts.
use stateright::actor::{Actor, ActorModel, Id, Network, Out};
use stateright::{Checker, Expectation, Model};
use std::{borrow::Cow, time::Instant};

type Proposal = (u8, char);

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Message {
    Prepare(u8),
    Promise(Option<Proposal>),
    Accept(Proposal),
    Accepted,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
enum State {
    Acceptor { promised: u8, accepted: Option<Proposal> },
    // Lists, because a JavaScript Set also remembers its order.
    Proposer { ballot: u8, highest: Proposal, promises: Vec<Id>, votes: Vec<Id> },
}

#[derive(Clone)]
enum Role {
    Acceptor,
    Proposer(Proposal),
}

fn to_acceptors(out: &mut Out<Role>, message: Message) {
    for index in 0..3 {
        out.send(Id::from(index), message.clone());
    }
}

impl Actor for Role {
    type Msg = Message;
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        let Role::Proposer((ballot, value)) = *self else {
            return State::Acceptor { promised: 0, accepted: None };
        };
        to_acceptors(out, Message::Prepare(ballot));
        State::Proposer { ballot, highest: (0, value), promises: vec![], votes: vec![] }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<State>, from: Id, message: Message, out: &mut Out<Self>) {
        match (state.to_mut(), message) {
            (State::Acceptor { promised, accepted }, Message::Prepare(ballot)) if ballot > *promised => {
                *promised = ballot;
                out.send(from, Message::Promise(*accepted));
            }
            (State::Acceptor { promised, accepted }, Message::Accept(proposal)) if proposal.0 >= *promised => {
                *promised = proposal.0;
                *accepted = Some(proposal);
                out.send(from, Message::Accepted);
            }
            (State::Proposer { ballot, highest, promises, .. }, Message::Promise(accepted)) if promises.len() < 2 => {
                *highest = accepted.filter(|proposal| proposal.0 > highest.0).unwrap_or(*highest);
                promises.push(from);
                if promises.len() == 2 {
                    to_acceptors(out, Message::Accept((*ballot, highest.1)));
                }
            }
            (State::Proposer { votes, .. }, Message::Accepted) if votes.len() < 2 => votes.push(from),
            _ => {}
        }
    }
}

fn decision(state: &State) -> Option<char> {
    match state {
        State::Proposer { highest, votes, .. } if votes.len() >= 2 => Some(highest.1),
        _ => None,
    }
}

fn main() {
    let started = Instant::now();
    let checker = ActorModel::new((), ())
        .actors([Role::Acceptor, Role::Acceptor, Role::Acceptor, Role::Proposer((1, 'a')), Role::Proposer((2, 'p'))])
        .init_network(Network::new_ordered([]))
        .property(Expectation::Always, "agreement", |_, state| {
            decision(&state.actor_states[3]).zip(decision(&state.actor_states[4])).is_none_or(|(one, other)| one == other)
        })
        .checker()
        .threads(1)
        .spawn_bfs()
        .join();
    checker.assert_properties();
    println!("{{\"states\":{},\"ms\":{}}}", checker.unique_state_count(), started.elapsed().as_millis());
}
