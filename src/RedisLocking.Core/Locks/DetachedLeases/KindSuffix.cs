using System.Globalization;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>
/// Defines the suffixes that identify the lock type in a lease ID: one letter after the sequence number, or none for a mutex. All C# code
/// uses these definitions, and <c>Scripting/layout.lua</c> defines the same letters for the scripts.
/// </summary>
internal static class KindSuffix
{
    public const string Mutex = "";
    public const string Election = "e";
    public const string Reader = "r";
    public const string Writer = "w";

    /// <summary>The suffix of a reader that waits to upgrade. It's followed by the sequence number of the reader's ID.</summary>
    public const string Upgrade = "u";

    // This letter is followed by the number of permits.
    private const char SemaphoreLetter = 's';

    public static string ForSemaphore(int permits) => string.Create(CultureInfo.InvariantCulture, $"{SemaphoreLetter}{permits}");

    /// <summary>Returns the number of permits in a semaphore's suffix, such as 5 for <c>s5</c>, or null for any other suffix.</summary>
    public static int? ParsePermits(string suffix)
    {
        if (!suffix.StartsWith(SemaphoreLetter))
            return null;
        if (!int.TryParse(suffix.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var permits))
            return null;
        return permits is >= 1 and <= ILockProvider.MaxPermits ? permits : null;
    }

    /// <summary>Determines whether a detached lease can have this suffix.</summary>
    public static bool IsValid(string suffix) => suffix is Mutex or Election or Reader or Writer || ParsePermits(suffix) is not null;

    /// <summary>Returns the kind of lock that a lease ID belongs to.</summary>
    public static LockType GetLockType(string leaseId) => GetLetter(leaseId) switch
    {
        Reader or Writer or Upgrade => LockType.ReadWrite,
        [SemaphoreLetter] => LockType.Semaphore,
        Election => LockType.Election,
        _ => LockType.Mutex,
    };

    /// <summary>Returns the mode of a lease of a reader-writer lock, or null for other kinds.</summary>
    public static LockMode? GetMode(string leaseId) => GetLetter(leaseId) switch
    {
        Reader => LockMode.Read,
        Writer or Upgrade => LockMode.Write,
        _ => null,
    };

    /// <summary>Returns the number of permits that the holder of a lease ID requested, or 1 if the lock isn't a semaphore.</summary>
    public static int GetPermits(string leaseId) => ParsePermits(GetSuffix(leaseId).ToString()) ?? 1;

    private static ReadOnlySpan<char> GetLetter(string leaseId)
    {
        var suffix = GetSuffix(leaseId);
        return suffix.IsEmpty ? suffix : suffix[..1];
    }

    // Returns the text after the digits of the sequence number, such as "s5" for "v1/host/42/random/1700000000000000s5".
    private static ReadOnlySpan<char> GetSuffix(string leaseId)
    {
        var sequence = leaseId.AsSpan(leaseId.LastIndexOf('/') + 1);
        var suffixStart = sequence.IndexOfAnyExceptInRange('0', '9');
        return suffixStart < 0 ? "" : sequence[suffixStart..];
    }
}
