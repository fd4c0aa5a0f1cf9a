using System.Text.Json.Serialization;

namespace RedisLocking.Cli.Output;

/// <summary>Represents an error as <c>--json</c> writes it to standard error.</summary>
internal sealed record Failure(string Error, string Message, int ExitCode)
{
    /// <summary>Converts an exception to the error that redislock reports.</summary>
    public static Failure From(Exception exception) => exception switch
    {
        CommandException failed => new(failed.Code, failed.Message, failed.ExitCode),
        LockUnavailableException { IsOtherKind: true } otherKind => new("other-kind", otherKind.Message, ExitCodes.Usage),
        LockUnavailableException unavailable => new("unavailable", unavailable.Message, ExitCodes.Unavailable),
        LockLostException lost => new("lost", lost.Message, ExitCodes.Lost),
        ArgumentException argument => new("usage", GetMessageWithoutParameter(argument), ExitCodes.Usage),
        _ => new("internal", $"unexpected error: {exception.GetType().Name}: {exception.Message}", ExitCodes.Internal),
    };

    /// <summary>Gets the message on one line, even if Redis or the lock service sent multiple lines.</summary>
    [JsonIgnore]
    public string SingleLineMessage => string.Join(' ', Message.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    // The parameter name refers to the library's API, and doesn't appear on the command line.
    private static string GetMessageWithoutParameter(ArgumentException argument)
    {
        var end = argument.ParamName is null ? -1 : argument.Message.IndexOf($" (Parameter '{argument.ParamName}')", StringComparison.Ordinal);
        return end < 0 ? argument.Message : argument.Message[..end];
    }
}
