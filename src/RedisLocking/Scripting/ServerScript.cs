using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Availability;

namespace RedisLocking.Scripting;

/// <summary>Represents a Lua script that is assembled from an embedded <see cref="ScriptFile"/> and its dependencies.</summary>
internal sealed class ServerScript
{
    private static readonly ConcurrentDictionary<string, ServerScript> ByHash = new(StringComparer.Ordinal);

    // Each provider loads its scripts. Without this cache, assembling them would take most of the time needed to create a provider.
    private static readonly ConcurrentDictionary<(TimeSpan? HoldOff, string Files), ServerScript> Loaded = new();

    // Dragonfly rejects access to undeclared keys (keys that aren't in KEYS) unless the script starts with this line. It runs such a flagged script
    // exclusively, blocking all other commands. Other servers treat the line as a comment.
    private static readonly ScriptFile UndeclaredKeysFlag = new("FLAG", "--!df flags=allow-undeclared-keys");

    private readonly List<ScriptFile> _files;

    // Variants of this script, which are cached because assembling a script is expensive.
    private ServerScript? _unflagged;
    private ServerScript? _asDeleteIfEqual;

    /// <summary>Initializes a new instance of the <see cref="ServerScript"/> class, and registers it for <see cref="Find"/>.</summary>
    /// <param name="files">The files in the order in which they run. The last one is the main file.</param>
    /// <param name="flagged">The value of <see cref="Flagged"/>. If it isn't null, this script omits the flag for undeclared keys.</param>
    private ServerScript(List<ScriptFile> files, ServerScript? flagged = null)
    {
        var needsFlag = flagged is null && files.Exists(file => file.TouchesUndeclaredKeys);
        _files = needsFlag ? [UndeclaredKeysFlag, .. files] : files;
        Flagged = flagged;
        Name = files[^1].Name;
        ChecksMembership = files.Exists(file => file.Name == "Scripting/member.lua");
        Operation = Path.GetFileNameWithoutExtension(Name);
        IsAcquire = Operation is "acquire" or "ask";
        Priority = files.Min(file => file.Priority) ?? CallPriority.Normal;
        Text = string.Join('\n', _files.Select(file => file.Text));
        Hash = ComputeHash(Text);
        ByHash[Hash] = this;
    }

    /// <summary>Gets the name of the main file, such as <c>Mutexes/acquire.lua</c>.</summary>
    public string Name { get; }

    /// <summary>Gets the file name without its folder and extension, for metrics.</summary>
    public string Operation { get; }

    /// <summary>Gets a value indicating whether the script requests a lock for its caller.</summary>
    public bool IsAcquire { get; }

    /// <summary>Gets a value indicating whether the script releases a held lock.</summary>
    public bool IsRelease => Operation == "release";

    /// <summary>
    /// Gets a value indicating whether this is a leave script, which removes a lease ID from both a lock and its queue. The script that releases a
    /// lease with a minimum hold time is a variant of the leave script, so it's included.
    /// </summary>
    public bool IsLeave => Operation == "leave";

    /// <summary>Gets the priority of the script's calls during and after an outage, which is the highest that any of its files declares.</summary>
    public CallPriority Priority { get; }

    public string Text { get; }

    /// <summary>Gets a value indicating whether the script must identify the server that it runs on, for a restart hold-off or a quorum.</summary>
    public bool ChecksMembership { get; }

    /// <summary>Gets the SHA-1 hash under which Redis caches the script, in lowercase hexadecimal digits.</summary>
    public string Hash { get; }

    /// <summary>
    /// Gets the script to send if a server rejects an undeclared key in this one. Null unless this script was created by <see cref="Unflagged"/>.
    /// </summary>
    public ServerScript? Flagged { get; }

    /// <summary>
    /// Gets a value indicating whether the script does nothing but delete the lock when the lock's value is exactly the lease ID. In that case,
    /// <see cref="NativeDelete"/> can replace the script.
    /// </summary>
    public bool IsDeleteIfEqual { get; private init; }

    /// <summary>Returns the script with the specified hash, as it appears in Redis errors, or null if it isn't a script of this library.</summary>
    public static ServerScript? Find(string hash) => ByHash.GetValueOrDefault(hash);

    /// <summary>Returns the line with the specified one-based number, or an empty string if there's no such line.</summary>
    public string GetLine(int number) => Text.Split('\n').ElementAtOrDefault(number - 1) ?? "";

    /// <summary>Returns the source location of a line, such as <c>History/states.lua:47</c>, or null if there's no such line.</summary>
    public string? GetSourceLocation(int line)
    {
        foreach (var (name, text) in _files)
        {
            var lines = text.AsSpan().Count('\n') + 1;
            if (line > 0 && line <= lines)
                return string.Create(CultureInfo.InvariantCulture, $"{name}:{line}");
            line -= lines;
        }

        return null;
    }

    /// <summary>
    /// Returns this script without the flag for undeclared keys, for frequent calls that rarely access one. If the server rejects such a key, the
    /// script must not leave partial changes, because it's sent again as <see cref="Flagged"/>.
    /// </summary>
    public ServerScript Unflagged() => _unflagged ??= new(GetFilesWithoutFlag(), flagged: this);

    /// <summary>Returns a copy of this script for which <see cref="IsDeleteIfEqual"/> is true.</summary>
    public ServerScript AsDeleteIfEqual() => _asDeleteIfEqual ??= new(GetFilesWithoutFlag(), Flagged) { IsDeleteIfEqual = true };

    /// <summary>Determines whether a call to this script failed only because it lacks the flag for undeclared keys.</summary>
    [MemberNotNullWhen(true, nameof(Flagged))]
    public bool NeedsUndeclaredKeysFlag(string error) => Flagged is not null && ServerErrors.IsUndeclaredKey(error);

    /// <summary>
    /// Loads a script from this assembly. <paramref name="variants"/> lists files that are inserted before <paramref name="file"/>, to override one
    /// of the functions that it calls or to run an additional step.
    /// </summary>
    public static ServerScript Load(string file, params ReadOnlySpan<string> variants) => LoadGranting(holdOff: null, file, variants);

    /// <summary>Loads a script from another assembly.</summary>
    public static ServerScript LoadFrom(Assembly assembly, string file) => new(Resolve(assembly, [file]));

    /// <summary>
    /// Loads a script that grants locks. If <paramref name="holdOff"/> isn't null, the script grants no locks for that long after the server was
    /// started, flushed or promoted.
    /// </summary>
    public static ServerScript LoadGranting(TimeSpan? holdOff, string file, params ReadOnlySpan<string> variants)
    {
        var fileNames = string.Join(' ', [.. variants, file]);
        return Loaded.GetOrAdd((holdOff, fileNames), static key => Assemble(key.HoldOff, key.Files.Split(' ')));
    }

    /// <summary>Loads a frequently used script, preceded by a fast path for its most common calls.</summary>
    /// <remarks>
    /// With a restart hold-off, the fast path is omitted: the script must first check whether the server can grant locks, so nothing would be saved.
    /// Without a hold-off, the flag for undeclared keys is omitted, because the script rarely accesses such a key, for example for a lease in a
    /// session.
    /// </remarks>
    public static ServerScript LoadWithFastPath(TimeSpan? holdOff, string file, params ReadOnlySpan<string> fastPathFiles) =>
        holdOff is null ? Load(file, fastPathFiles).Unflagged() : LoadGranting(holdOff, file);

    private List<ScriptFile> GetFilesWithoutFlag() => [.. _files.Where(file => file != UndeclaredKeysFlag)];

    private static ServerScript Assemble(TimeSpan? holdOff, string[] files)
    {
        var assembly = typeof(ServerScript).Assembly;
        if (holdOff is not { } duration)
            return new(Resolve(assembly, files));

        var constant = new ScriptFile("HOLD_OFF", string.Create(CultureInfo.InvariantCulture, $"local HOLD_OFF = {(long)duration.TotalMilliseconds}"));
        return new([constant, .. Resolve(assembly, ["Scripting/heldoff.lua", .. files])]);
    }

    private static List<ScriptFile> Resolve(Assembly assembly, ReadOnlySpan<string> files) =>
        ScriptFile.Resolve(files, file => ReadEmbeddedFile(assembly, file));

    private static string? ReadEmbeddedFile(Assembly assembly, string file)
    {
        var stream = assembly.GetManifestResourceStream(file);
        if (stream is null)
            return null;

        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    [SuppressMessage("Security", "CA5350", Justification = "Redis identifies cached scripts by their SHA-1 hash.")]
    private static string ComputeHash(string text) => Convert.ToHexStringLower(SHA1.HashData(Encoding.UTF8.GetBytes(text)));
}
