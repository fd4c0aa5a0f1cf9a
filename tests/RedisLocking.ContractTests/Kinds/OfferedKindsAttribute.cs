using System.Reflection;
using RedisLocking.ContractTests.Providers;
using Xunit.Sdk;
using Xunit.v3;

namespace RedisLocking.ContractTests.Kinds;

/// <summary>Runs a test of a contract once for each kind of lock that the provider offers.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OfferedKindsAttribute : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        // The method is declared by a contract whose type argument is the fixture, as in EveryKindContract<RedisFixture>.
        var fixtureType = testMethod.DeclaringType!.GenericTypeArguments[0];
        var fixture = (ProviderFixture)Activator.CreateInstance(fixtureType)!;
        return new([.. fixture.Kinds.Select(kind => new TheoryDataRow<HeldAs>(kind))]);
    }

    public override bool SupportsDiscoveryEnumeration() => true;
}
