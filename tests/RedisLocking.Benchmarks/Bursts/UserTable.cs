using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace RedisLocking.Benchmarks.Bursts;

/// <summary>Simulates a table without a unique index, in which concurrent sign-ups of one user insert multiple rows.</summary>
internal sealed class UserTable(SignUpWork work)
{
    private static readonly TimeSpan BlockingTime = TimeSpan.FromMilliseconds(400);

    /// <summary>Gets the number of rows for each user.</summary>
    public ConcurrentDictionary<int, int> Rows { get; } = new();

    /// <summary>Hashes a password with the default parameters of ASP.NET Core Identity.</summary>
    public static void HashPassword() => Rfc2898DeriveBytes.Pbkdf2("password", new byte[16], iterations: 100_000, HashAlgorithmName.SHA512, outputLength: 32);

    /// <summary>Inserts a row unless the user exists, and returns whether it did.</summary>
    public bool SignUp(int id)
    {
        if (Rows.ContainsKey(id))
            return false;

        if (work is SignUpWork.Hashing)
            HashPassword();
        else
            Thread.Sleep(BlockingTime);

        Rows.AddOrUpdate(id, 1, static (_, count) => count + 1);
        return true;
    }
}
