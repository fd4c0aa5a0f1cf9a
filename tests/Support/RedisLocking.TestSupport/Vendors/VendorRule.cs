using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Represents one restriction of a managed service. A <see cref="VendorProfile"/> contains a list of rules.</summary>
public sealed partial class VendorRule
{
    private VendorRule()
    {
    }

    /// <summary>Gets a rule that requires a script to declare at least one key.</summary>
    public static VendorRule NoScriptWithoutKeys { get; } = new()
    {
        GetError = call => CommandKeys.IsScript(call.Name) && call.Keys.Count == 0 ? "ERR Lua scripts without any input keys are not supported." : null,
    };

    /// <summary>
    /// Gets a rule that requires the keys of a script, command, or transaction to be in one hash slot. Outside a transaction, the six commands that
    /// the Redis Software proxy splits are exempt.
    /// </summary>
    public static VendorRule OneSlotForEachCall { get; } = RequireOneShard(CommandKeys.GetSlot);

    /// <summary>
    /// Gets a rule like <see cref="OneSlotForEachCall"/> that requires equal hash tags. This is the worst case for a proxy with a custom hash
    /// function.
    /// </summary>
    public static VendorRule OneTagForEachCall { get; } = RequireOneShard(CommandKeys.GetHashTag);

    /// <summary>
    /// Gets a rule that runs a script on the shard of its first key, assuming the worst case of one shard per slot. SCAN and KEYS see only that
    /// shard. A key in another slot appears to be missing, and a write to it isn't visible to other shards.
    /// </summary>
    public static VendorRule OtherSlotsAreMissingInScripts { get; } = new() { GetLuaGuard = _ => ScriptWrapper.CreateRule("one-shard.lua", "false") };

    /// <summary>Gets a rule like <see cref="OtherSlotsAreMissingInScripts"/> that rejects access to keys in other slots.</summary>
    public static VendorRule OtherSlotsAreRejectedInScripts { get; } = new() { GetLuaGuard = _ => ScriptWrapper.CreateRule("one-shard.lua", "true") };

    /// <summary>Gets a rule that limits a script to the keys in KEYS, unless it starts with <c>--!df flags=allow-undeclared-keys</c>.</summary>
    public static VendorRule DeclaredKeysOnly { get; } = new()
    {
        GetLuaGuard = script =>
        {
            var flags = DragonflyFlags().Match(script).Groups["flags"].Value.Split(',', ';');
            return flags.Contains("allow-undeclared-keys") ? null : ScriptWrapper.CreateRule("declared-keys.lua");
        },
    };

    /// <summary>Gets a function that returns the error for a rejected call, or null if the call is allowed.</summary>
    internal Func<VendorCall, string?> GetError { get; private init; } = _ => null;

    /// <summary>Gets a function that returns the Lua code that enforces the rule in a given script, or null if none is needed.</summary>
    internal Func<string, string?> GetLuaGuard { get; private init; } = _ => null;

    /// <summary>Creates a rule that rejects commands as unknown, including in scripts.</summary>
    /// <param name="commands">The uppercase command names. <c>CLIENT</c> matches all subcommands, and <c>CLIENT ID</c> matches one.</param>
    public static VendorRule Reject(params string[] commands) => new()
    {
        GetError = call =>
        {
            if (commands.Contains(call.Name))
                return $"ERR unknown command '{call.Name}'";

            return commands.Contains($"{call.Name} {call.Subcommand}") ? $"ERR unknown subcommand '{call.Subcommand}'" : null;
        },
        GetLuaGuard = _ => CreateRejectionRule(commands, "ERR Unknown Redis command called from script"),
    };

    /// <summary>Creates a rule that rejects commands only in scripts.</summary>
    /// <inheritdoc cref="Reject" path="/param"/>
    public static VendorRule RejectInScripts(params string[] commands) => new()
    {
        GetLuaGuard = _ => CreateRejectionRule(commands, "ERR This Redis command is not allowed from script"),
    };

    private static VendorRule RequireOneShard<TShard>(Func<string, TShard> getShard) => new()
    {
        GetError = call =>
        {
            if (call is { IsInTransaction: false, Name: "DEL" or "EXISTS" or "MGET" or "MSET" or "TOUCH" or "UNLINK" })
                return null;
            var keysOnDistinctShards = call.TransactionKeys.Concat(call.Keys).DistinctBy(getShard).Take(2).ToArray();
            if (keysOnDistinctShards is not [var first, var other])
                return null;

            return $"CROSSSLOT Keys in request don't hash to the same slot (command='{call.Name}', first-key='{first}', violating-key='{other}')"
                .ReplaceLineEndings(" ");
        },
    };

    private static string CreateRejectionRule(string[] commands, string error) =>
        ScriptWrapper.CreateRule("refuse.lua", ScriptWrapper.ToLuaSet(commands), $"'{error}'");

    // Dragonfly looks for its flags only at the start of the text (DeduceParams in src/server/script_mgr.cc).
    [GeneratedRegex(@"^\s*--!df flags=(?<flags>\S*)\s")]
    private static partial Regex DragonflyFlags();
}

/// <summary>Represents a command from a client.</summary>
/// <param name="Name">The uppercase command name.</param>
/// <param name="Subcommand">The uppercase first argument, or an empty string.</param>
/// <param name="Keys">The keys of the command.</param>
/// <param name="IsInTransaction">Whether the command follows MULTI.</param>
/// <param name="TransactionKeys">After MULTI, and for WATCH, the keys that were watched or queued so far.</param>
internal sealed record VendorCall(string Name, string Subcommand, IReadOnlyList<string> Keys, bool IsInTransaction, IReadOnlyList<string> TransactionKeys);
