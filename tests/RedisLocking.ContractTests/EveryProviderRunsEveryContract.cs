using System.Reflection;
using RedisLocking.ContractTests.Mutexes;
using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests;

/// <summary>Ensures that a new provider or contract isn't silently left untested.</summary>
[Tier.Unit]
public sealed class EveryProviderRunsEveryContract
{
    private static readonly Type[] Types = typeof(EveryProviderRunsEveryContract).Assembly.GetTypes();

    private static Type[] Contracts =>
        [.. Types.Where(type => type is { IsAbstract: true, IsNested: false, IsGenericTypeDefinition: true } && TakesAFixture(type))];

    private static Type[] Fixtures => [.. Types.Where(type => !type.IsAbstract && type.IsSubclassOf(typeof(ProviderFixture)))];

    [Fact]
    public void Every_suite_has_a_test_class_for_every_provider() => FindMissingTestClasses(Contracts, Fixtures, Types).ShouldBeEmpty();

    [Fact]
    public void Every_provider_of_the_product_has_a_fixture()
    {
        var providers = typeof(EveryProviderRunsEveryContract).Assembly.GetReferencedAssemblies()
            .Where(assembly => assembly.Name!.StartsWith("RedisLocking", StringComparison.Ordinal))
            .SelectMany(assembly => Assembly.Load(assembly).GetExportedTypes())
            .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(ILockProvider)));
        var tested = Fixtures.Select(fixture => ((ProviderFixture)Activator.CreateInstance(fixture)!).ProviderType).Distinct();

        providers.ShouldBe(tested, ignoreOrder: true);
    }

    [Fact]
    public void Missing_test_class_is_reported_by_name()
    {
        var withoutOne = Types.Where(type => type != typeof(InMemoryMutexTests));

        FindMissingTestClasses(Contracts, Fixtures, withoutOne).ShouldBe(["MutexContract for InMemoryFixture"]);
    }

    private static IEnumerable<string> FindMissingTestClasses(IEnumerable<Type> contracts, IEnumerable<Type> fixtures, IEnumerable<Type> types) =>
        from contract in contracts
        from fixture in fixtures
        where ((ProviderFixture)Activator.CreateInstance(fixture)!).Supports(contract)
        let suite = contract.MakeGenericType(fixture)
        where !types.Any(type => type.IsSealed && type.BaseType == suite)
        select $"{contract.Name.Split('`')[0]} for {fixture.Name}";

    private static bool TakesAFixture(Type type) =>
        type.GetGenericArguments() is [var argument] && argument.GetGenericParameterConstraints().Contains(typeof(ProviderFixture));
}
