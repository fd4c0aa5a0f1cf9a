using System.Data.Common;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Jobs;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>Contains placeholders for the application code that the guide's snippets call. The snippets are compiled but never run.</summary>
internal static class ReadersCode
{
    public static Task<IResult> RegisterAsync(object user) => Task.FromResult(Results.Ok(user));

    public static Task<bool> IsPaidAsync(int id) => Task.FromResult(id > 0);

    public static Task<string> PayAsync(params object[] values) => Task.FromResult(string.Concat(values));

    public static Task<int> ShipAsync(int id) => Task.FromResult(id);

    public static Task MarkAsPaidAsync(DbTransaction transaction) => PayAsync(transaction);

    public static Task AddLineAsync(int id, ShopDb db) => PayAsync(id, db);

    public static Task ImportAsync(CancellationToken ct) => File.WriteAllTextAsync("imported.txt", "", ct);

    public static Task WriteReportAsync(CancellationToken ct) => File.WriteAllTextAsync("report.txt", "", ct);

    public static Task SendNextMessageAsync(CancellationToken ct) => File.AppendAllTextAsync("sent.txt", "", ct);

    public sealed record NewUser(string Email);

    public sealed class Payments;

    public sealed class ShopDb : DbContext;

    public sealed class Report : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => WriteReportAsync(cancellationToken);
    }
}
