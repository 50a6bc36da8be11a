//! The options and the help of `aftermath completions`.

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct CompletionsArgs {
    /// The shell
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

/// Below `aftermath completions --help`.
const AFTER_HELP: &str = "\
Examples:
  aftermath completions bash > ~/.local/share/bash-completion/completions/aftermath
  aftermath completions zsh > \"${fpath[1]}/_aftermath\"
  aftermath completions fish > ~/.config/fish/completions/aftermath.fish";
