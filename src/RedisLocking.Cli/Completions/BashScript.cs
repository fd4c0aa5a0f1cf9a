using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;

namespace RedisLocking.Cli.Completions;

/// <summary>
/// Generates a static completion script for all commands, so that pressing Tab doesn't start a process. The words after <c>--</c> are completed as a
/// separate command line.
/// </summary>
internal static class BashScript
{
    public static string Generate(RootCommand root) =>
        $$"""
        _redislock() {
            local word="${COMP_WORDS[COMP_CWORD]}" before="${COMP_WORDS[COMP_CWORD-1]}" command="" index
            for ((index = 1; index < COMP_CWORD; index++)); do
                if [ "${COMP_WORDS[index]}" = "--" ]; then
                    if declare -F _command_offset >/dev/null; then _command_offset $((index + 1)); else COMPREPLY=($(compgen -c -f -- "$word")); fi
                    return
                fi
                case "${COMP_WORDS[index]}" in
                    {{string.Join('|', GetNames(root.Subcommands))}}) [ -n "$command" ] || command="${COMP_WORDS[index]}" ;;
                esac
            done
            case "$before" in
        {{string.Join('\n', GetOptionsWithValues(root).Select(FormatValueCase))}}
            esac
            case "$command" in
        {{string.Join('\n', root.Subcommands.Select(command => FormatCommandCase(root, command)))}}
        {{FormatCase("*", [.. GetNames(root.Subcommands), .. GetOptionNames(root)])}}
            esac
        }
        complete -F _redislock redislock

        """;

    private static string FormatCommandCase(RootCommand root, Command command)
    {
        var globalOptions = root.Options.Where(option => option.Recursive && option is not HelpOption);
        return FormatCase(command.Name, [.. command.Arguments.SelectMany(GetLabels), .. GetOptionNames(command), .. GetNames(globalOptions)]);
    }

    /// <summary>Formats the case that completes the value of an option, with file names or with the values that the option suggests.</summary>
    private static string FormatValueCase(Option option)
    {
        if (option.HelpName == "file")
            return $"        {option.Name}) compopt -o filenames 2>/dev/null; local IFS=$'\\n'; COMPREPLY=($(compgen -f -- \"$word\")); return ;;";

        var namesPattern = string.Join('|', option.Aliases.Prepend(option.Name));
        return FormatCase(namesPattern, GetLabels(option), suffix: " return");
    }

    private static string FormatCase(string pattern, IEnumerable<string> words, string suffix = "") =>
        $"        {pattern}) COMPREPLY=($(compgen -W \"{string.Join(' ', words)}\" -- \"$word\"));{suffix} ;;";

    private static IEnumerable<Option> GetOptionsWithValues(RootCommand root) =>
        root.Options
            .Concat(root.Subcommands.SelectMany(command => command.Options))
            .Where(option => option.Arity.MinimumNumberOfValues > 0)
            .DistinctBy(option => option.Name, StringComparer.Ordinal);

    private static IEnumerable<string> GetOptionNames(Command command) =>
        GetNames(command.Options.Where(option => !option.Hidden)).Distinct(StringComparer.Ordinal);

    private static IEnumerable<string> GetNames(IEnumerable<Symbol> symbols) => symbols.Select(symbol => symbol.Name);

    private static IEnumerable<string> GetLabels(Symbol symbol) => symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label);
}
