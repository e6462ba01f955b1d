//! `squorum queue`: creates, inspects and changes queues, and sends and receives messages.

pub(crate) mod attributes;
mod causes;
mod control_flags;
mod controls;
mod create;
mod duration;
mod groups;
mod history;
mod hold;
mod list;
mod messages_table;
mod move_task;
mod pause;
mod peek;
mod problem;
mod receive;
mod redrive;
mod remove;
mod retention;
mod send;
mod settings;
mod show;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_client::RequestError;
use squorum_client::output::{OutputArguments, print_result};

pub(crate) use self::duration::{duration, now};
use self::list::ListArguments;
pub(crate) use self::list::uncounted_shards;
use self::peek::PeekArguments;
pub(crate) use self::problem::{explain as explain_problem, title as problem_title};
use crate::connection::Connection;
use crate::quorum;
use crate::reference::QueueNameArguments;

#[derive(Debug, Args)]
pub struct QueueArguments {
    #[command(flatten)]
    connection: Connection,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: QueueCommand,
}

#[derive(Debug, Subcommand)]
enum QueueCommand {
    /// List queues with their message counts and recent activity, starting with any that have a problem
    List(ListArguments),
    /// Show the message counts and recent activity of one queue
    Show(QueueNameArguments),
    /// Show messages without receiving them
    ///
    /// Peeking does not change receive counts, visibility timeouts or message order.
    Peek(PeekArguments),
    /// Group dead letters by the reason that they failed, most common first
    ///
    /// Name a dead-letter queue to count all of its visible messages, or a source queue to count
    /// only the messages that came from that queue. To act on one group, pass its ID to --cause.
    Causes(causes::CausesArguments),
    /// Chart the message counts and rates of the last hour
    History(history::HistoryArguments),
    /// List the message groups of a FIFO queue and their locks
    Groups(groups::GroupsArguments),
    /// Create a queue
    ///
    /// A name that ends in .fifo creates a FIFO queue. The command also succeeds if the queue
    /// already exists with the same attributes and delivery controls.
    Create(create::CreateArguments),
    /// Send a message, or each line of a file
    Send(send::SendArguments),
    /// Receive messages and print them
    ///
    /// Unless you add --delete, the messages are delivered again after the visibility timeout.
    /// Each receive counts towards the limit for dead-lettering. To look at messages without
    /// affecting them, use `squorum queue peek`.
    Receive(receive::ReceiveArguments),
    /// Move dead letters back to the queues or subscriptions that they came from
    ///
    /// Name a dead-letter queue to move all of its visible messages, or a source queue to move only
    /// the messages that came from that queue. The dead letters of a subscription are delivered to
    /// that subscription alone.
    ///
    /// The redrive of a whole dead-letter queue runs in the cluster, so it continues if you interrupt
    /// the command. If you select some of the messages, or if a subscription uses the queue, the
    /// redrive stops with the command. Run it again to move the rest.
    Redrive(redrive::RedriveArguments),
    /// Stop delivering the messages of a queue
    ///
    /// Receive requests return no messages until the queue is resumed. The queue still accepts
    /// sends and deletes, and its messages still expire.
    Pause(pause::PauseArguments),
    /// Deliver the messages of a paused queue again
    Resume(QueueNameArguments),
    /// Show the attributes of a queue
    Attributes(QueueNameArguments),
    /// Change the attributes and delivery controls of a queue
    ///
    /// If a shorter retention period would delete messages, the command asks for the name of the queue.
    Set(settings::SetArguments),
    /// Show, replace or remove the access policy of a queue
    Policy(attributes::PolicyArguments),
    /// Show or change the tags of a queue
    Tags(attributes::TagsArguments),
    /// Delete all messages in a queue
    ///
    /// If anything would be lost, the command says what, and asks for the name of the queue.
    Purge(remove::RemoveArguments),
    /// Delete a queue and its messages
    ///
    /// If anything would be lost, the command says what, and asks for the name of the queue.
    Delete(remove::RemoveArguments),
}

pub(crate) fn run(arguments: &QueueArguments) -> ExitCode {
    print_result(execute(arguments).map_err(|error| quorum::explain(&arguments.connection, error)))
}

fn execute(arguments: &QueueArguments) -> Result<String, RequestError> {
    let (connection, output) = (&arguments.connection, arguments.format.output);
    match &arguments.command {
        QueueCommand::List(arguments) => list::run(connection.admin()?, arguments, output),
        QueueCommand::Show(queue) => show::run(connection.admin()?, queue, output),
        QueueCommand::Peek(arguments) => peek::run(connection.admin()?, arguments, output),
        QueueCommand::Causes(arguments) => causes::run(connection.admin()?, arguments, output),
        QueueCommand::History(arguments) => history::run(connection.admin()?, arguments, output),
        QueueCommand::Groups(arguments) => groups::run(connection.admin()?, arguments, output),
        QueueCommand::Create(arguments) => create::run(connection, arguments, output),
        QueueCommand::Send(arguments) => send::run(connection, arguments, output),
        QueueCommand::Receive(arguments) => receive::run(connection, arguments, output),
        QueueCommand::Redrive(arguments) => redrive::run(connection, arguments, output),
        QueueCommand::Pause(arguments) => pause::pause(connection, arguments, output),
        QueueCommand::Resume(queue) => pause::resume(connection, queue, output),
        QueueCommand::Attributes(queue) => attributes::show(connection, queue, output),
        QueueCommand::Set(arguments) => settings::run(connection, arguments, output),
        QueueCommand::Policy(arguments) => attributes::policy(connection, arguments, output),
        QueueCommand::Tags(arguments) => attributes::tags(connection, arguments, output),
        QueueCommand::Purge(arguments) => remove::purge(connection, arguments, output),
        QueueCommand::Delete(arguments) => remove::delete(connection, arguments, output),
    }
}
