using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Mutexes;

public abstract partial class MutexContract<TFixture>
{
    private static readonly string[] UnusualNames =
    [
        "}{", "{", "}", "{}", "{a}", "a", "%7Ba%7D", "%", "%25", "A", " a", "a ", "a\0", "\0", "\r\n", "\u001B[31m", "\u202E",
        "🔒", "👩‍👩‍👧", "é", "e\u0301", "ß", "token", "locks:token", "a:queue", "a*", "a?", "[a]", "\\", "'\"", "$1", "../a", ":",
        new('x', 1024), new('x', 1023), string.Concat(Enumerable.Repeat("🔒", 256)), new('{', 1024), new('}', 1024),
    ];

    [Fact]
    public async Task Any_name_is_valid_and_distinct_names_are_distinct_locks()
    {
        var leases = new List<ILockLease>();
        foreach (var name in UnusualNames)
        {
            var lease = await Locks.Mutex(name).TryAcquireAsync().WithTestTimeout();
            leases.Add(lease.ShouldNotBeNull($"The lock named {Describe(name)} was already held, so its name collides with another name."));
        }

        foreach (var name in UnusualNames)
            (await OtherLocks.Mutex(name).TryAcquireAsync().WithTestTimeout()).ShouldBeNull($"The lock named {Describe(name)} was not held.");

        foreach (var lease in leases)
            (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue($"The lock named {Describe(lease.Name.Value)} was no longer held at its release.");

        foreach (var name in UnusualNames)
            await (await OtherLocks.Mutex(name).AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
    }

    private static string Describe(string name)
    {
        var codeUnits = name.Take(16).Select(character => ((int)character).ToString("X4", CultureInfo.InvariantCulture));
        return $"{string.Join(' ', codeUnits)} ({name.Length} characters)";
    }
}
