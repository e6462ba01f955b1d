//! `squorum completions` and `squorum man-pages`, which are generated from the clap definitions.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Subcommand, ValueEnum};
use squorum_client::output::{print_result, write_unescaped};

const COMPLETIONS_HELP: &str = "\
Examples:
  squorum completions bash > ~/.local/share/bash-completion/completions/squorum
  squorum completions zsh > \"${fpath[1]}/_squorum\"
  squorum completions fish > ~/.config/fish/completions/squorum.fish";

#[derive(Debug, Subcommand)]
pub enum ShellCommand {
    /// Print the script that completes commands and flags in a shell
    ///
    /// The Debian package installs these scripts for you.
    #[command(after_help = COMPLETIONS_HELP)]
    Completions {
        /// Shell that will load the script
        #[arg(value_enum)]
        shell: Shell,
    },
    /// Write a man page for every command
    ///
    /// The Debian package installs these pages for you.
    #[command(after_help = "Example:\n  squorum man-pages ~/.local/share/man/man1")]
    ManPages {
        /// Directory for the pages, which is created if it does not exist
        directory: PathBuf,
    },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Shell {
    Bash,
    Zsh,
    Fish,
}

impl ShellCommand {
    /// Runs the command for the command line `root`, and returns the exit code for the process.
    pub fn run(&self, root: clap::Command) -> ExitCode {
        print_result(match self {
            ShellCommand::Completions { shell } => completions(*shell, root),
            ShellCommand::ManPages { directory } => std::fs::create_dir_all(directory)
                .and_then(|()| man_pages(root, directory))
                .map(|()| format!("Wrote the man pages to {}.", directory.display()))
                .map_err(|error| format!("cannot write to {}: {error}", directory.display())),
        })
    }
}

fn man_pages(root: clap::Command, directory: &Path) -> io::Result<()> {
    let mut root = root.disable_help_subcommand(true);
    root.build();
    let source = format!("Squorum {}", root.get_version().unwrap_or_default());
    let mut commands = vec![root];
    while let Some(command) = commands.pop() {
        commands.extend(
            command
                .get_subcommands()
                .filter(|it| !it.is_hide_set())
                .cloned(),
        );
        let page = clap_mangen::Man::new(command)
            .source(&source)
            .manual("Squorum Manual");
        let mut text = Vec::new();
        page.render(&mut text)?;
        // clap_mangen files the text that follows the options under the heading EXTRA.
        let text = String::from_utf8_lossy(&text)
            .replace(".SH EXTRA\nExamples:", ".SH EXAMPLES")
            .replace(".SH EXTRA\nExample:", ".SH EXAMPLES")
            .replace(".SH EXTRA", ".SH NOTES");
        std::fs::write(directory.join(page.get_filename()), text)?;
    }
    Ok(())
}

fn completions(shell: Shell, mut root: clap::Command) -> Result<String, String> {
    let shell = match shell {
        Shell::Bash => clap_complete::Shell::Bash,
        Shell::Zsh => clap_complete::Shell::Zsh,
        Shell::Fish => clap_complete::Shell::Fish,
    };
    let (name, mut script) = (root.get_name().to_owned(), Vec::new());
    clap_complete::generate(shell, &mut root, name, &mut script);
    match write_unescaped(&script) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(format!("cannot write to standard output: {error}"))
        }
        _ => Ok(String::new()),
    }
}
