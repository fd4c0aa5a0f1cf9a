using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Scripting;

/// <summary>A Lua script, which is embedded from a <c>.lua</c> file in the folder of its feature.</summary>
internal sealed class RedisScript
{
    private static readonly ConcurrentDictionary<string, RedisScript> All = new(StringComparer.Ordinal);

    private RedisScript(string name, string text)
    {
        Name = name;
        Operation = Path.GetFileNameWithoutExtension(name);
        Text = text;
        Hash = Digest(text);
        All[Convert.ToHexString(Hash).ToLowerInvariant()] = this;
    }

    /// <summary>The name of the file, such as <c>Mutexes/acquire.lua</c>.</summary>
    public string Name { get; }

    /// <summary>The name without folder and extension, for metrics.</summary>
    public string Operation { get; }

    public string Text { get; }

    /// <summary>The SHA-1 under which Redis caches the script.</summary>
    public byte[] Hash { get; }

    /// <summary>The script with this hash, which the errors of Redis contain. Null if it is not one of ours.</summary>
    public static RedisScript? Find(string hash) => All.GetValueOrDefault(hash);

    /// <summary>A line of the text, starting at 1. Empty if it does not exist.</summary>
    public string Line(int number) => Text.Split('\n').ElementAtOrDefault(number - 1) ?? "";

    /// <summary>Joins the files to one script. The first files contain local functions that the last one uses.</summary>
    public static RedisScript Load(params ReadOnlySpan<string> files) => LoadFrom(Assembly.GetExecutingAssembly(), files);

    /// <summary>Same, for files of another assembly.</summary>
    public static RedisScript LoadFrom(Assembly assembly, params ReadOnlySpan<string> files)
    {
        var text = new StringBuilder();
        foreach (var file in files)
            text.Append(Read(assembly, file)).Append('\n');
        return new RedisScript(files[^1], text.ToString());
    }

    /// <summary>Same, for a script that grants locks. With a hold-off, a server that was started, emptied or promoted grants nothing for this time.</summary>
    /// <param name="holdOff">The hold-off. Null lets the server grant locks at once.</param>
    /// <param name="files">
    /// The files. The first must be <c>Scripting/token.lua</c>, because during the hold-off the server refuses to create tokens. If it is listed
    /// again, tokens are available from there on. Without a hold-off, the second entry is ignored.
    /// </param>
    public static RedisScript LoadGranting(TimeSpan? holdOff, params ReadOnlySpan<string> files)
    {
        if (holdOff is not { } longest)
            return Load([.. files.ToArray().Distinct(StringComparer.Ordinal)]);

        var text = new StringBuilder()
            .Append(Read(files[0])).Append('\n')
            .Append(Read("Scripting/member.lua")).Append('\n')
            .Append(CultureInfo.InvariantCulture, $"local HOLD_OFF = {(long)longest.TotalMilliseconds}\n")
            .Append(Read("Scripting/heldoff.lua")).Append('\n');
        foreach (var file in files[1..])
            text.Append(Read(file)).Append('\n');
        return new RedisScript(files[^1], text.ToString());
    }

    private static string Read(string file) => Read(Assembly.GetExecutingAssembly(), file);

    private static string Read(Assembly assembly, string file)
    {
        using var stream = assembly.GetManifestResourceStream(file)
            ?? throw new InvalidOperationException($"The script '{file}' is not embedded in {assembly.GetName().Name}.");
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    [SuppressMessage("Security", "CA5350", Justification = "Redis names cached scripts by their SHA-1.")]
    private static byte[] Digest(string text) => SHA1.HashData(Encoding.UTF8.GetBytes(text));
}
