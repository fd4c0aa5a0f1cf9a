using System.CommandLine;
using RedisLocking.Cli.Completions;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock completions bash|zsh</c>, which prints a shell completion script.</summary>
internal static class CompletionsCommand
{
    // zsh can run bash completions after this preamble.
    private const string ZshPreamble = "autoload -U +X compinit && compinit -u\nautoload -U +X bashcompinit && bashcompinit\n";

    public static Command Create(CommandHost host)
    {
        var shell = new Argument<string>("shell") { Description = "bash or zsh", HelpName = "bash|zsh" };
        shell.CompletionSources.Add("bash", "zsh");
        var command = new Command("completions", "Prints a shell completion script for redislock") { shell };
        command.SetAction(parsed =>
        {
            var script = BashScript.Generate((RootCommand)parsed.RootCommandResult.Command);
            switch (parsed.GetRequiredValue(shell))
            {
                case "bash":
                    Console.Out.Write(script);
                    return ExitCodes.Success;
                case "zsh":
                    Console.Out.Write(ZshPreamble + script);
                    return ExitCodes.Success;
                case var other:
                    var message = ArgumentRedactor.Redact($"completions supports bash and zsh, but not '{other}'.", parsed);
                    return host.CreateReport(parsed).Fail(Failure.From(CommandException.Usage(message)));
            }
        });
        return command.WithExamples("source <(redislock completions bash)    # in ~/.bashrc", "source <(redislock completions zsh)     # in ~/.zshrc");
    }
}
