//! The flags that set the delivery controls of a queue.

use clap::Args;
use squorum_client::controls::normal_form;
use squorum_types::controls::Control;

use super::controls::Change;

const HEADING: &str = "Delivery controls";

#[derive(Debug, Args)]
pub(super) struct ControlArguments {
    /// Backoff after a failed delivery, such as "min=1s max=10m factor=2", or off
    #[arg(long, value_name = "BACKOFF", value_parser = parser(Control::RetryDelay))]
    #[arg(help_heading = HEADING)]
    retry_delay: Option<Change>,

    /// Maximum rate of deliveries, such as 14/s, 100/m or "5000/h burst=50", or off
    #[arg(long, value_name = "RATE", value_parser = parser(Control::MaxRate))]
    #[arg(help_heading = HEADING)]
    max_rate: Option<Change>,

    /// Maximum number of messages in flight, up to 120000, or off
    #[arg(long, value_name = "N", value_parser = parser(Control::MaxInFlight))]
    #[arg(help_heading = HEADING)]
    max_in_flight: Option<Change>,

    /// Maximum number of messages in the queue, above which sends fail, or off
    #[arg(long, value_name = "N", value_parser = parser(Control::MaxMessages))]
    #[arg(help_heading = HEADING)]
    max_messages: Option<Change>,
}

impl ControlArguments {
    pub(super) fn changes(&self) -> Vec<Change> {
        let flags = [
            &self.retry_delay,
            &self.max_rate,
            &self.max_in_flight,
            &self.max_messages,
        ];
        flags.into_iter().flatten().cloned().collect()
    }
}

fn parser(control: Control) -> impl Fn(&str) -> Result<Change, String> + Clone {
    move |text| match normal_form(control, text) {
        Ok(value) => Ok(Change { control, value }),
        Err(error) => Err(error.to_string()),
    }
}
