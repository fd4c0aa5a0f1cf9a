using System.CommandLine;
using System.CommandLine.Parsing;
using RedisLocking.Core.Text;

namespace RedisLocking.Cli.Commands;

/// <summary>Removes arguments that might contain a password from a usage error, because the errors of a script are usually logged.</summary>
internal static class ArgumentRedactor
{
    private const string Mask = "***";

    /// <summary>Masks the sensitive arguments in a message, which must enclose each argument in single quotes.</summary>
    public static string Redact(string message, ParseResult parsed)
    {
        var redacted = message;
        foreach (var argument in FindSensitiveArguments(parsed).OrderByDescending(argument => argument.Length))
            redacted = redacted.Replace($"'{argument}'", $"'{GetOptionPrefix(argument)}{Mask}'", StringComparison.Ordinal);

        // A value can directly follow a short option, as in -aPASSWORD.
        foreach (var argument in parsed.Tokens.Select(token => token.Value).Where(IsShortOptionWithValue))
            redacted = redacted.Replace($"'{argument}'", $"'{argument[..2]}{Mask}'", StringComparison.Ordinal);

        return redacted == message
            ? message
            : $"{redacted} The value isn't shown because it might contain a password. To specify a connection string, write it in quotes after --redis.";
    }

    private static IEnumerable<string> FindSensitiveArguments(ParseResult parsed)
    {
        // The shell splits an unquoted connection string at its spaces, so the password can extend to the next option.
        var isSensitive = false;
        foreach (var token in parsed.Tokens)
        {
            if (token.Type != TokenType.Argument || IsLongOption(token.Value))
                isSensitive = false;
            isSensitive |= SettingValue.MightBeConnectionString(token.Value);
            if (isSensitive)
                yield return token.Value;
        }
    }

    /// <summary>Returns <c>--name=</c> if the argument has the form <c>--name=value</c>, and otherwise an empty string.</summary>
    private static string GetOptionPrefix(string argument)
    {
        var name = argument.Split('=')[0];
        return IsLongOption(name) && name != argument ? $"{name}=" : "";
    }

    private static bool IsShortOptionWithValue(string argument) => argument is ['-', var letter, _, ..] && char.IsAsciiLetter(letter);

    private static bool IsLongOption(string argument) =>
        argument.StartsWith("--", StringComparison.Ordinal) && argument.All(character => char.IsAsciiLetter(character) || character == '-');
}
