using Microsoft.EntityFrameworkCore.Metadata;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Generates the cases for a fixture's model and seed data.</summary>
internal sealed class CaseGenerator(SuiteInstance instance, RunOptions options)
{
    // Compiling the queries of a shape takes longer than running a case, so each shape has multiple cases.
    private const int MaxShapes = 12;
    private const int MaxShapesPerType = 4;
    private const int CasesPerShape = 18;
    private const int MaxRoots = 60;

    private static readonly Scenario[] Scenarios =
    [
        Scenario.Nothing,
        Scenario.UnsavedChange,
        Scenario.SavedChange,
        Scenario.UnfinishedMove,
        Scenario.OtherWriter,
        Scenario.OtherWriter,
        Scenario.OtherWriter,
        Scenario.SavedChangeAndOtherWriter,
        Scenario.UnsavedColumnAndOtherWriter,
    ];

    public async Task<List<GeneratedCase>> GenerateAsync()
    {
        var roots = await SelectRootsAsync();
        var shapes =
            from round in Enumerable.Range(1, MaxShapesPerType)
            from root in roots
            select CreateCases($"{root.Type.ShortName()}.{round}", root);
        return [.. shapes.Take(MaxShapes).SelectMany(cases => cases)];
    }

    private static bool CanBeRoot(IEntityType type) => !type.IsOwned() && !type.HasSharedClrType && type.BaseType is null && type.FindPrimaryKey() is not null;

    private static async Task<List<object?[]>> ReadKeysAsync(DbContext context, IEntityType type)
    {
        var entities = await new GraphShape(type, Includes: [], IsSplit: false).LoadAsync(context, key: null);
        var keyProperties = type.FindPrimaryKey()!.Properties;
        return entities.ConvertAll(entity => keyProperties.Select(property => context.FindEntry(entity)![property]).ToArray());
    }

    private async Task<List<Root>> SelectRootsAsync()
    {
        await using var context = instance.CreateContext();
        List<Root> roots = [];
        foreach (var type in context.Model.GetEntityTypes().Where(CanBeRoot).OrderBy(type => options.GetSeed(type.Name)))
        {
            var keys = await ReadKeysAsync(context, type);
            if (keys.Count is > 0 and <= MaxRoots)
                roots.Add(new Root(type, keys));
            if (roots.Count == MaxShapes)
                break;
        }

        return roots;
    }

    private IEnumerable<GeneratedCase> CreateCases(string shapeName, Root root)
    {
        var random = new Random(options.GetSeed(shapeName));
        var shape = GraphShape.Create(root.Type, random);
        for (var index = 0; index < CasesPerShape; index++)
        {
            var scenario = Scenarios[index % Scenarios.Length];
            var hasOneRoot = scenario switch
            {
                // A move needs two collections. An unsaved column is only relevant if the other writer changes the same graph.
                Scenario.UnfinishedMove => false,
                Scenario.UnsavedColumnAndOtherWriter => true,
                _ => random.IsOneIn(2),
            };

            yield return new GeneratedCase($"{shapeName}.{index + 1}", shape, scenario)
            {
                SeededKeys = root.Keys,
                RootKey = hasOneRoot ? random.Pick(root.Keys) : null,
                UsesFind = random.IsOneIn(3),
                IsAsync = random.IsOneIn(2),
                Seed = random.Next(int.MaxValue / 2),
            };
        }
    }

    private sealed record Root(IEntityType Type, List<object?[]> Keys);
}
