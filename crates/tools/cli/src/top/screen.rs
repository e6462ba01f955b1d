//! Takes over the terminal, and restores it afterwards.

use std::io;

use nix::sys::termios::{
    LocalFlags, SetArg, SpecialCharacterIndices, Termios, tcgetattr, tcsetattr,
};
use squorum_client::output::write_unescaped;

use super::frame::{Line, Tone};

/// Switches to the alternate screen, hides the cursor and turns off line wrapping.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE: &str = "\x1b[0m\x1b[?7h\x1b[?25h\x1b[?1049l";

pub(super) struct Screen {
    /// The original settings of standard input, if it is a terminal.
    settings: Option<Termios>,
    has_colors: bool,
    /// The most recent output, which is not repeated if nothing has changed.
    drawn: String,
}

impl Screen {
    pub(super) fn enter() -> io::Result<Screen> {
        let screen = Screen {
            settings: tcgetattr(io::stdin()).ok(),
            has_colors: std::env::var_os("NO_COLOR").is_none_or(|it| it.is_empty()),
            drawn: String::new(),
        };
        if let Some(mut settings) = screen.settings.clone() {
            // Without ISIG, Ctrl-C arrives as a key, and Ctrl-Z cannot suspend us in this state.
            settings.local_flags -= LocalFlags::ICANON | LocalFlags::ECHO | LocalFlags::ISIG;
            settings.control_chars[SpecialCharacterIndices::VMIN as usize] = 1;
            tcsetattr(io::stdin(), SetArg::TCSANOW, &settings)?;
        }
        write_unescaped(ENTER.as_bytes())?;
        Ok(screen)
    }

    pub(super) fn has_keyboard(&self) -> bool {
        self.settings.is_some()
    }

    /// Draws as many lines as fit, with the footer in the last row.
    pub(super) fn draw(&mut self, lines: &[Line], footer: &Line) -> io::Result<()> {
        let (rows, columns) = console::Term::stdout().size();
        let (rows, columns) = (usize::from(rows), usize::from(columns));
        let mut output = String::new();
        for row in 1..=rows {
            output += &format!("\x1b[{row};1H\x1b[2K");
            if let Some(line) = if row == rows {
                Some(footer)
            } else {
                lines.get(row - 1)
            } {
                let width = if line.tone == Tone::Heading {
                    columns
                } else {
                    0
                };
                let (style, text) = (self.style(line.tone), &line.text);
                output += &format!("\x1b[{style}m{text:<width$.columns$}\x1b[0m");
            }
        }
        if output != self.drawn {
            write_unescaped(output.as_bytes())?;
            self.drawn = output;
        }
        Ok(())
    }

    fn style(&self, tone: Tone) -> &'static str {
        match tone {
            Tone::Heading => "7",
            Tone::Good if self.has_colors => "32",
            Tone::Warning if self.has_colors => "33",
            Tone::Critical if self.has_colors => "1;31",
            Tone::Critical => "1",
            _ => "0",
        }
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // These calls fail only if the terminal is gone.
        let _ = write_unescaped(LEAVE.as_bytes());
        if let Some(settings) = &self.settings {
            let _ = tcsetattr(io::stdin(), SetArg::TCSANOW, settings);
        }
    }
}
