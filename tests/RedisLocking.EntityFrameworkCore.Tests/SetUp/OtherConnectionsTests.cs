using RedisLocking.EntityFrameworkCore.SetUp;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

[Tier.Unit]
public sealed class OtherConnectionsTests
{
    [Fact]
    public void Connection_check_inspects_application_projects_but_not_packages()
    {
        var project = typeof(Program).Assembly;
        var package = typeof(NpgsqlDbContextOptionsBuilderExtensions).Assembly;

        var searched = OtherConnections.GetApplicationAssemblies(typeof(ShopDb)).ToList();

        searched.ShouldBe([typeof(ShopDb).Assembly, project], ignoreOrder: true, $"{package.GetName().Name} opens connections too.");
    }
}
