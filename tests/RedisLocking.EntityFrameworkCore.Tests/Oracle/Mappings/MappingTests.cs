#if !EFCORE10
namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings;

/// <summary>Checks generated updates of entities from before the lock, for each mapping that EF Core 11 has added.</summary>
/// <remarks>Set <c>ORACLE_MAPPINGS</c> and <c>ORACLE_SEED</c> for a longer run.</remarks>
public abstract class MappingTests(Databases databases, Provider provider, int defaultCases)
{
    public static TheoryData<string> MappingNames => [.. MappedEntity.All.Keys];

    [Theory]
    [MemberData(nameof(MappingNames))]
    public async Task Generated_updates_lose_no_value_and_are_rejected_only_for_outdated_data(string name)
    {
        var mapping = MappedEntity.All[name];
        var count = OracleTests.ReadSetting("ORACLE_MAPPINGS", defaultCases);
        var maxFindings = OracleTests.ReadSetting("ORACLE_FINDINGS", 3);
        await using var runner = new MappingRunner(await databases.NewAsync(provider), mapping);
        await runner.CreateDatabaseAsync();
        List<string> findings = [];
        foreach (var seed in Enumerable.Range(OracleTests.ReadSetting("ORACLE_SEED", 0), count).TakeWhile(_ => findings.Count < maxFindings))
        {
            var test = MappingCase.Generate(mapping, seed);
            if (await runner.CheckAsync(test) is { } violation)
                findings.Add($"ORACLE_SEED={seed} ORACLE_MAPPINGS=1. {violation}\n{test}\n");
        }

        Assert.True(findings.Count == 0, string.Join('\n', findings));
        runner.Commits.ShouldBeGreaterThanOrEqualTo(count / 2);
    }
}

[Tier.System, CpuIntensive]
public sealed class SqliteMappingTests(Databases databases) : MappingTests(databases, Provider.Sqlite, defaultCases: 120);

[Tier.System]
public sealed class PostgreSqlMappingTests(Databases databases) : MappingTests(databases, Provider.PostgreSql, defaultCases: 40);
#endif
