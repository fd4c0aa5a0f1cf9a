using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Puts rules between a script and its server. They stand at the start of the first line, so that all lines keep their numbers.</summary>
internal static partial class ScriptWrapper
{
    private static readonly ConcurrentDictionary<string, string> Files = [];

    /// <summary>A statement that adds the rule of a file. The file gets the arguments as <c>...</c>.</summary>
    public static string Rule(string file, params string[] arguments) => $"send = (function(...) {OneLine(file)} end)({string.Join(", ", arguments)});";

    /// <summary>A Lua table with these texts as its keys.</summary>
    public static string SetOf(IEnumerable<string> texts) => $"{{ {string.Join(", ", texts.Select(text => $"['{text}'] = true"))} }}";

    public static string Wrap(string script, IEnumerable<VendorRule> rules)
    {
        var statements = string.Join(' ', rules.Select(rule => rule.InScript(script)).OfType<string>());
        if (statements.Length == 0)
            return script;

        var tables = string.Join(", ", SetOf(CommandKeys.OnlyKeys), SetOf(CommandKeys.KeysAndValues), SetOf(CommandKeys.WithoutKeys));
        var wrapper = $"local redis = (function(...) {OneLine("commands.lua")} {statements} {OneLine("facade.lua")} end)({tables}); ";
        var body = script.StartsWith("#!", StringComparison.Ordinal) ? script.IndexOf('\n', StringComparison.Ordinal) + 1 : 0;

        // Redis reports the line that called the innermost C function. coroutine.wrap returns one, so an error has the line of the script's call.
        return script[..body] + wrapper + Call().Replace(script[body..], "coroutine.wrap($&)");
    }

    // So these files can have comments only in lines of their own.
    private static string OneLine(string file) => Files.GetOrAdd(file, static file =>
    {
        using var reader = new StreamReader(typeof(ScriptWrapper).Assembly.GetManifestResourceStream(file)!);
        return string.Join(' ', reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries).Where(line => !line.StartsWith("--", StringComparison.Ordinal)));
    });

    // Scripts also keep the function in a local of this name.
    [GeneratedRegex(@"(?<![\w.:]|function\s+)(redis\.)?call(?=\()")]
    private static partial Regex Call();
}
