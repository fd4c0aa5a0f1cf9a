using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Registrations;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Conflicts;

/// <summary>Sends conflicting requests to the instances of one application, and compares its rows with the responses.</summary>
internal sealed class ConflictSite(RegistrationGuard guard, Uri[] instances, string connectionString, CancellationToken stop)
{
    public const int Instances = 2, Copies = 8, Buyers = 64;

    private const int Registrants = 8;
    private const int HotProduct = 1, OtherProduct = 2;

    private long _registrations;
    private long _hotPurchases;
    private long _otherPurchases;

    /// <summary>Starts an instance in each worker process, and adds the products.</summary>
    public static async Task<ConflictSite> StartAsync(
        RegistrationGuard guard, WorkerPool workers, RegistrationDatabase database, int poolSize, CancellationToken stop)
    {
        var connectionString = database.GetConnectionString(RegistrationApp.GetDatabaseName(guard));
        var request = new StartInstanceRequest(guard, $"{connectionString};Maximum Pool Size={poolSize}");

        // The instances start sequentially, because the first one creates the database.
        var instances = new Uri[Instances];
        for (var index = 0; index < Instances; index++)
        {
            var reply = await workers[index].SendAsync<InstanceReply>(request);
            instances[index] = reply.Address;
        }

        var site = new ConflictSite(guard, instances, connectionString, stop);
        await using var db = site.CreateContext();
        db.AddRange(new Product { Id = HotProduct }, new Product { Id = OtherProduct });
        await db.SaveChangesAsync(stop);
        return site;
    }

    /// <summary>Runs callers that send concurrent copies of each registration to all instances.</summary>
    public async Task<ConflictLoad[]> RegisterAsync(TimeSpan length)
    {
        using var connections = await Connections.OpenAsync(instances, Registrants * Copies);
        var load = await RunAsync(Registrants, length, caller => SendCopiesAsync(connections.All.Skip(caller * Copies).Take(Copies)));
        _registrations += load.Operations;
        return [load];
    }

    /// <summary>Runs the buyers of the hot product and one buyer of another product, and returns their results in that order.</summary>
    public async Task<ConflictLoad[]> BuyAsync(TimeSpan length)
    {
        using var connections = await Connections.OpenAsync(instances, Buyers + 1);
        var hot = RunAsync(Buyers, length, caller => SendPurchaseAsync(connections.All[caller], HotProduct));
        var other = RunAsync(callers: 1, length, _ => SendPurchaseAsync(connections.All[Buyers], OtherProduct));
        var loads = await Task.WhenAll(hot, other);
        _hotPurchases += loads[0].Operations;
        _otherPurchases += loads[1].Operations;
        return loads;
    }

    /// <summary>Throws unless the database has exactly the registrations and purchases that succeeded.</summary>
    public async Task CheckRowsAsync()
    {
        await using var db = CreateContext();
        var users = await db.Users.CountAsync(stop);
        var addresses = await db.Users.Select(user => user.Email).Distinct().CountAsync(stop);
        var sold = await db.Products.ToDictionaryAsync(product => product.Id, product => product.Sold, stop);
        Check("users", _registrations, users);
        Check("distinct addresses", _registrations, addresses);
        Check("purchases of the hot product", _hotPurchases, sold[HotProduct]);
        Check("purchases of the other product", _otherPurchases, sold[OtherProduct]);
    }

    private void Check(string subject, long expected, long actual)
    {
        if (actual != expected)
            throw new InvalidOperationException($"With '{guard.GetTitle()}', the database has {actual} {subject} instead of {expected}.");
    }

    private ShopDb CreateContext() => new(new DbContextOptionsBuilder<ShopDb>().UseNpgsql(connectionString).Options);

    private async Task<ConflictLoad> RunAsync(int callers, TimeSpan length, Func<int, Task> send)
    {
        var maxMilliseconds = new double[callers];
        var load = await Load.RunAsync(callers, length, RunCallerAsync, stop);
        return new ConflictLoad(load.Operations, load.PerSecond, maxMilliseconds.Max());

        async Task<long> RunCallerAsync(int caller, TurnClock clock)
        {
            var operations = 0L;
            for (; clock.IsRunning; operations++)
            {
                var sentAt = Stopwatch.GetTimestamp();
                await send(caller);
                maxMilliseconds[caller] = Math.Max(maxMilliseconds[caller], Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds);
            }

            return operations;
        }
    }

    private async Task SendCopiesAsync(IEnumerable<HttpConnection> connections)
    {
        var body = RegistrationLoad.CreateBody();
        var responses = await Task.WhenAll(connections.Select(connection => connection.SendAsync("POST", ConflictEndpoints.UsersPath, body)));
        var accepted = responses.Count(response => response.Status is StatusCodes.Status204NoContent);
        var rejected = responses.Count(response => response.Status is StatusCodes.Status400BadRequest or StatusCodes.Status409Conflict);
        if (accepted == 1 && rejected == Copies - 1)
            return;

        var statusCodes = string.Join(", ", responses.Select(response => response.Status));
        throw new InvalidOperationException($"With '{guard.GetTitle()}', the copies of a registration returned {statusCodes}. Exactly one must succeed.");
    }

    private async Task SendPurchaseAsync(HttpConnection connection, int productId)
    {
        var response = await connection.SendAsync("POST", ConflictEndpoints.GetPurchasePath(productId));
        if (response.Status != StatusCodes.Status204NoContent)
            throw new InvalidOperationException($"With '{guard.GetTitle()}', a purchase returned {response.Status}.");
    }

    /// <summary>Holds connections that alternate between the instances.</summary>
    private sealed class Connections(HttpConnection[] all) : IDisposable
    {
        public HttpConnection[] All => all;

        public static async Task<Connections> OpenAsync(Uri[] instances, int count)
        {
            var opening = Enumerable.Range(0, count).Select(index => HttpConnection.OpenAsync(instances[index % instances.Length]));
            return new Connections(await Task.WhenAll(opening));
        }

        public void Dispose()
        {
            foreach (var connection in all)
                connection.Dispose();
        }
    }
}

/// <summary>Represents the result of one group of callers in one turn. A registration with all its copies is one operation.</summary>
internal sealed record ConflictLoad(long Operations, double PerSecond, double MaxMilliseconds);
