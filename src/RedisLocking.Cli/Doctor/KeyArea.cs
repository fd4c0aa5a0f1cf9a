using RedisLocking.Cli.Output;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Represents the temporary prefix for the keys and pub/sub channels of one run of <c>redislock doctor</c>, such as <c>locks:wake:doctor-1a2b3c4d</c>.
/// </summary>
/// <remarks>
/// The prefix starts like the names of the user's pub/sub channels (<c>locks:wake:</c> in the example), so the documented ACL rules allow both the keys
/// and the channels of the run. None of the user's keys start with it, and its keys don't appear when the user lists locks or entries.
/// </remarks>
internal sealed class KeyArea
{
    private const int MaxPrefixLength = 128;

    private KeyArea(string userPrefix, string channelSegment, string runId, string optionName)
    {
        Prefix = $"{userPrefix}:{channelSegment}:doctor-{runId}";
        KeyRule = $"~{KeySpace.EscapeGlob(userPrefix)}:*";
        ChannelRule = $"&{KeySpace.EscapeGlob(userPrefix)}:{channelSegment}:*";
        var hasValidLength = userPrefix.Length > 0 && Prefix.Length <= MaxPrefixLength;
        var hasInvalidCharacter = userPrefix.Any(character => character is '{' or '}' || char.IsControl(character));
        if (!hasValidLength || hasInvalidCharacter)
        {
            var maxLength = MaxPrefixLength - Prefix.Length + userPrefix.Length;
            throw CommandException.Usage($"for doctor, {optionName} must have 1 to {maxLength} characters, without braces or control characters.");
        }
    }

    public string Prefix { get; }

    /// <summary>Gets the SCAN pattern that matches all keys of the run.</summary>
    public string Pattern => $"{KeySpace.EscapeGlob(Prefix)}:*";

    /// <summary>Gets the ACL rule that allows the keys of the user and of the run.</summary>
    public string KeyRule { get; }

    /// <summary>Gets the ACL rule that allows the channels of the user and of the run.</summary>
    public string ChannelRule { get; }

    /// <summary>Creates the temporary prefix of a run under the key prefix that the user has configured.</summary>
    /// <exception cref="CommandException">The prefix is invalid or too long.</exception>
    public static KeyArea ForLocks(string userPrefix, string runId) => new(userPrefix, "wake", runId, "--prefix");

    /// <inheritdoc cref="ForLocks"/>
    public static KeyArea ForStore(string userPrefix, string runId) => new(userPrefix, "revision", runId, "--store-prefix");
}
