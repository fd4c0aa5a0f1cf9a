using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>One restriction of a managed service. A <see cref="VendorProfile"/> is a list of them.</summary>
public sealed partial class VendorRule
{
    private VendorRule()
    {
    }

    /// <summary>A script must declare a key.</summary>
    public static VendorRule NoScriptWithoutKeys { get; } = new()
    {
        Check = call => CommandKeys.IsScript(call.Name) && call.Keys.Count == 0 ? "ERR Lua scripts without any input keys are not supported." : null,
    };

    /// <summary>
    /// The keys of a script, a command or a transaction must be in one hash slot. Outside of a transaction, the six commands that the proxy of
    /// Redis Software splits are exempt.
    /// </summary>
    public static VendorRule OneSlotForEachCall { get; } = KeepTogether(CommandKeys.SlotOf);

    /// <summary>The same, but the keys need equal hash tags. That is the worst case of a proxy with a hash of its own.</summary>
    public static VendorRule OneTagForEachCall { get; } = KeepTogether(CommandKeys.TagOf);

    /// <summary>
    /// A script runs on the shard of its first key, and each slot has a shard of its own, which is the worst case. SCAN and KEYS see only that
    /// shard. A key of another slot is missing without an error, and writing it changes a copy that other shards do not see.
    /// </summary>
    public static VendorRule OtherSlotsAreMissingInScripts { get; } = new() { InScript = _ => ScriptWrapper.Rule("one-shard.lua", "false") };

    /// <summary>The same, but a key of another slot is refused.</summary>
    public static VendorRule OtherSlotsAreRefusedInScripts { get; } = new() { InScript = _ => ScriptWrapper.Rule("one-shard.lua", "true") };

    /// <summary>A script may use only the keys in KEYS, unless it begins with <c>--!df flags=allow-undeclared-keys</c>.</summary>
    public static VendorRule DeclaredKeysOnly { get; } = new()
    {
        InScript = script => DragonflyFlags().Match(script).Groups["flags"].Value.Split(',', ';').Contains("allow-undeclared-keys") ? null : ScriptWrapper.Rule("declared-keys.lua"),
    };

    /// <summary>Returns the error for a call that the rule refuses, and otherwise null.</summary>
    internal Func<VendorCall, string?> Check { get; private init; } = _ => null;

    /// <summary>Returns the Lua that enforces the rule in a script with this text, or null.</summary>
    internal Func<string, string?> InScript { get; private init; } = _ => null;

    /// <summary>These commands do not exist, also in scripts.</summary>
    /// <param name="commands">In upper case. <c>CLIENT</c> means all of its subcommands, and <c>CLIENT ID</c> one.</param>
    public static VendorRule Refuse(params string[] commands) => new()
    {
        Check = call => commands.Contains(call.Name) ? $"ERR unknown command '{call.Name}'"
            : commands.Contains($"{call.Name} {call.Subcommand}") ? $"ERR unknown subcommand '{call.Subcommand}'"
            : null,
        InScript = _ => Refusal(commands, "ERR Unknown Redis command called from script"),
    };

    /// <summary>These commands work only outside of scripts.</summary>
    /// <inheritdoc cref="Refuse" path="/param"/>
    public static VendorRule RefuseInScripts(params string[] commands) => new()
    {
        InScript = _ => Refusal(commands, "ERR This Redis command is not allowed from script"),
    };

    private static VendorRule KeepTogether<TPlace>(Func<string, TPlace> placeOf) => new()
    {
        Check = call => call is { IsInTransaction: false, Name: "DEL" or "EXISTS" or "MGET" or "MSET" or "TOUCH" or "UNLINK" } ? null
            : call.KeysOfTransaction.Concat(call.Keys).DistinctBy(placeOf).Take(2).ToArray() is [var first, var other]
                ? $"CROSSSLOT Keys in request don't hash to the same slot (command='{call.Name}', first-key='{first}', violating-key='{other}')".ReplaceLineEndings(" ")
                : null,
    };

    private static string Refusal(string[] commands, string error) => ScriptWrapper.Rule("refuse.lua", ScriptWrapper.SetOf(commands), $"'{error}'");

    // Dragonfly looks for its flags only at the start of the text (DeduceParams in src/server/script_mgr.cc).
    [GeneratedRegex(@"^\s*--!df flags=(?<flags>\S*)\s")]
    private static partial Regex DragonflyFlags();
}

/// <summary>A command that a client sends, with its name and first argument in upper case.</summary>
/// <param name="Name">The name.</param>
/// <param name="Subcommand">The first argument, or an empty text.</param>
/// <param name="Keys">Its keys.</param>
/// <param name="IsInTransaction">Whether it follows MULTI.</param>
/// <param name="KeysOfTransaction">After MULTI, and for WATCH, the keys that were watched or queued so far.</param>
internal sealed record VendorCall(string Name, string Subcommand, IReadOnlyList<string> Keys, bool IsInTransaction, IReadOnlyList<string> KeysOfTransaction);
