using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Fencing;

[Tier.System, CpuIntensive]
public sealed class UnfencedWriteTests
{
    [Theory]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await {|RL0005:command.ExecuteNonQueryAsync(ct)|};")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); if (lease is null) return; {|RL0005:command.ExecuteNonQuery()|};")]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await {|RL0005:connection.ExecuteAsync(\"update …\")|};")]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await {|RL0005:context.SaveChangesAsync(ct)|};")]
    [InlineData("await one.RunAsync(async (lease, stop) => await {|RL0005:command.ExecuteNonQueryAsync(stop)|}, ct);")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); await using (lease.ConfigureAwait(false)) {|RL0005:context.SaveChanges()|};")]
    public Task Database_write_under_an_unchecked_lease_is_reported(string statements) => Verify.DiagnosticsAsync(CreateSource(statements));

    [Theory]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); lease.ThrowIfLost(); await command.ExecuteNonQueryAsync(ct);")]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await connection.ExecuteAsync(\"…\", new { token = lease.FencingToken.Value });")]
    [InlineData(
        "await using var lease = await one.AcquireAsync(wait, ct); await fence.GuardAsync(transaction, lease, ct); "
        + "await command.ExecuteNonQueryAsync(ct);")]
    [InlineData("await one.RunAsync(async (lease, stop) => { lease.ThrowIfLost(); await command.ExecuteNonQueryAsync(stop); }, ct);")]
    [InlineData(
        "await using var lease = await one.TryAcquireAsync(ct); await command.ExecuteNonQueryAsync(ct); "
        + "await connection.ExecuteAsync($\"{lease?.FencingToken}\");")]
    [InlineData("await command.ExecuteNonQueryAsync(ct); await context.SaveChangesAsync(ct);")]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await command.ExecuteScalarAsync(ct); await connection.QueryAsync(\"select …\");")]
    public Task Database_write_that_is_fenced_or_has_no_lease_is_not_reported(string statements) => Verify.DiagnosticsAsync(CreateSource(statements));

    [Fact]
    public void Only_RL0005_is_disabled_by_default() =>
        AnalyzedCode.Rules.Where(rule => !rule.IsEnabledByDefault).Select(rule => rule.Id).ShouldBe(["RL0005"]);

    private static string CreateSource(string statements) =>
        $$"""
        using Dapper;
        using System.Data.Common;
        using Microsoft.EntityFrameworkCore;

        public static class Work
        {
            public static async Task RunAsync(
                IDistributedLock one, TimeSpan wait, DbCommand command, DbConnection connection, DbTransaction transaction,
                DbContext context, SqlFence fence, CancellationToken ct)
            {
                {{statements}}
            }
        }

        namespace Microsoft.EntityFrameworkCore
        {
            public class DbContext
            {
                public int SaveChanges() => 0;
                public Task<int> SaveChangesAsync(CancellationToken ct) => Task.FromResult(0);
            }
        }
        """;
}
