using System.Text.RegularExpressions;
using RedisLocking.Availability;

namespace RedisLocking.Scripting;

/// <summary>
/// Represents a <c>.lua</c> file. In its header, <c>Needs</c> lists the files whose functions it calls, <c>Overrides</c> lists the files whose
/// functions it redefines, and <c>Undeclared</c> lists the keys that it accesses although they aren't in KEYS. <c>Priority</c> specifies a
/// <see cref="CallPriority"/>.
/// </summary>
internal sealed partial record ScriptFile(string Name, string Text)
{
    public bool TouchesUndeclaredKeys => Text.Contains("\n-- Undeclared ", StringComparison.Ordinal);

    /// <summary>Gets the priority that the header declares, or null if it declares none.</summary>
    public CallPriority? Priority => GetDeclaredValues("Priority") is [var name] ? Enum.Parse<CallPriority>(name) : null;

    /// <summary>Returns the specified files and their dependencies. Each file is included once, after the files that it needs.</summary>
    /// <param name="names">The files, in the order in which they run.</param>
    /// <param name="readFile">Returns the content of a file, or null if it doesn't exist.</param>
    /// <exception cref="InvalidOperationException">A file is missing, has a circular dependency, or overrides a function too late.</exception>
    public static List<ScriptFile> Resolve(ReadOnlySpan<string> names, Func<string, string?> readFile)
    {
        List<ScriptFile> files = [];
        foreach (var name in names)
            Add(name, neededBy: []);
        return files;

        void Add(string name, string[] neededBy)
        {
            if (files.Exists(file => file.Name == name))
                return;
            string[] path = [.. neededBy, name];
            if (neededBy.Contains(name, StringComparer.Ordinal))
                throw CreateException(path, "needs itself");

            var text = readFile(name) ?? throw CreateException(path, "is not embedded");
            var added = new ScriptFile(name, text);
            var overridden = added.GetDeclaredValues("Overrides");
            foreach (var needed in overridden.Concat(added.GetDeclaredValues("Needs")))
                Add(needed, path);

            // A Lua function keeps calling the local function that was in scope where it was defined. A file that was added before this one and
            // needs an overridden file would therefore keep using the original function.
            var dependent = files.Find(file => overridden.Any(file.DependsOn));
            if (dependent is not null)
                throw CreateException(path, $"comes after {dependent.Name}, which would not see its override");
            files.Add(added);
        }
    }

    private bool DependsOn(string fileName) => GetDeclaredValues("Needs").Contains(fileName, StringComparer.Ordinal);

    private string[] GetDeclaredValues(string keyword)
    {
        var declarations = DeclarationRegex().Matches(Text).Where(line => line.Groups["keyword"].Value == keyword);
        return [.. declarations.SelectMany(line => line.Groups["value"].Captures).Select(capture => capture.Value)];
    }

    private static InvalidOperationException CreateException(string[] path, string problem) =>
        new($"The Lua file {path[^1]} {problem} ({string.Join(" -> ", path)}).");

    // Matches a header line such as "-- Needs  Scripting/layout.lua, Scripting/clock.lua". After a comma, the list can continue on the next line.
    // There's no timeout, because a paused process would then fail in a static constructor.
    [GeneratedRegex(
        @"^-- (?<keyword>Needs|Overrides|Priority) +(?<value>[^\s,]+)(,\s+(-- +)?(?<value>[^\s,]+))*",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex DeclarationRegex();
}
