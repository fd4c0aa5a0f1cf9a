using RedisLocking.EntityFrameworkCore.SetUp;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

[Tier.Unit]
public sealed class OtherConnectionsTests
{
    [Fact]
    public void The_search_covers_the_projects_of_the_application_and_no_package()
    {
        var (project, package) = (typeof(Program).Assembly, typeof(NpgsqlDbContextOptionsBuilderExtensions).Assembly);

        var searched = OtherConnections.AssembliesAround(typeof(ShopDb)).ToList();

        searched.ShouldBe([typeof(ShopDb).Assembly, project], ignoreOrder: true, $"{package.GetName().Name} opens connections too.");
    }
}
