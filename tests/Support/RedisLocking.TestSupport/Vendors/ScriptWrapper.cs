using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Wraps a script with code that enforces vendor rules. The code is inserted at the start of the first line to preserve line numbers.</summary>
internal static partial class ScriptWrapper
{
    private static readonly ConcurrentDictionary<string, string> Files = [];

    /// <summary>Returns a Lua statement that adds the rule in a file. The file receives the arguments as <c>...</c>.</summary>
    public static string CreateRule(string file, params string[] arguments) =>
        $"send = (function(...) {ReadAsSingleLine(file)} end)({string.Join(", ", arguments)});";

    /// <summary>Returns a Lua table that has the specified strings as keys.</summary>
    public static string ToLuaSet(IEnumerable<string> values) => $"{{ {string.Join(", ", values.Select(text => $"['{text}'] = true"))} }}";

    public static string Wrap(string script, IEnumerable<VendorRule> rules)
    {
        var statements = string.Join(' ', rules.Select(rule => rule.GetLuaGuard(script)).OfType<string>());
        if (statements.Length == 0)
            return script;

        var tables = string.Join(", ", ToLuaSet(CommandKeys.OnlyKeys), ToLuaSet(CommandKeys.KeysAndValues), ToLuaSet(CommandKeys.WithoutKeys));
        var wrapper = $"local redis = (function(...) {ReadAsSingleLine("commands.lua")} {statements} {ReadAsSingleLine("facade.lua")} end)({tables}); ";

        // A shebang must remain on the first line, so insert the wrapper after it.
        var bodyStart = script.StartsWith("#!", StringComparison.Ordinal) ? script.IndexOf('\n', StringComparison.Ordinal) + 1 : 0;

        // Redis reports the line that called the innermost C function. coroutine.wrap returns one, so an error has the line of the script's call.
        return script[..bodyStart] + wrapper + CallRegex().Replace(script[bodyStart..], "coroutine.wrap($&)");
    }

    // The lines are joined, so these files can contain only full-line comments.
    private static string ReadAsSingleLine(string file) => Files.GetOrAdd(file, static file =>
    {
        using var reader = new StreamReader(typeof(ScriptWrapper).Assembly.GetManifestResourceStream(file)!);
        var lines = reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries);
        return string.Join(' ', lines.Where(line => !line.StartsWith("--", StringComparison.Ordinal)));
    });

    // Scripts can also call the function through a local variable named "call".
    [GeneratedRegex(@"(?<![\w.:]|function\s+)(redis\.)?call(?=\()")]
    private static partial Regex CallRegex();
}
