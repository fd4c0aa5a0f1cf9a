using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Leases;

[Tier.System, CpuIntensive]
public sealed class MissingInterpolationTests
{
    [Theory]
    [InlineData("""locks.Mutex({|RL0012:"order:{id}"|});""", "{id}")]
    [InlineData("""locks.Mutex({|RL0012:"order:{route:orderId}"|});""", "{route:orderId}")]
    [InlineData("""locks.Semaphore({|RL0012:"{eu}:{tenant|lower}"|}, 2);""", "{tenant|lower}")]
    [InlineData("""locks.ReadLock(new LockName({|RL0012:"size:{tenant.Length}"|}));""", "{tenant.Length}")]
    [InlineData("""var day = 1; LockName? name = $"{tenant}:" + {|RL0012:"{day}"|};""", "{day}")]
    [InlineData("""const string Template = "order:{id}"; locks.Mutex({|RL0012:Template|});""", "{id}")]
    public async Task Placeholder_in_a_constant_lock_name_is_reported(string statements, string placeholder) =>
        (await Verify.DiagnosticsAsync(CreateSource(statements))).ShouldHaveSingleItem().ShouldContain($"'{placeholder}'");

    [Theory]
    [InlineData("""locks.Mutex($"order:{tenant}"); locks.Mutex(LockName.Format($"order:{tenant}")); locks.Mutex($"{{tenant}}");""")]
    [InlineData("""var billing = locks.Mutex("{billing}:report"); locks.Mutex("{order:42}"); locks.Mutex("{" + tenant + "}"); locks.Mutex("{}");""")]
    [InlineData("""locks.Mutex(LockTemplate.Parse("order:{id}").Format(tenant)); Console.WriteLine("order:{id}");""")]
    [InlineData("""locks.Mutex("order:{id}".Replace("{id}", tenant));""")]
    public Task Interpolated_strings_hash_tags_and_templates_are_not_reported(string statements) => Verify.DiagnosticsAsync(CreateSource(statements));

    private static string CreateSource(string statements) =>
        $"public static class Work {{ public static void Run(ILockProvider locks, string tenant) {{ {statements} }} }}";
}
