namespace RedisLocking.Abstractions.Tests.Names;

[Tier.Unit]
public sealed class UnionInLockNameTests
{
    [Fact]
    public void Union_is_formatted_and_escaped_as_its_case()
    {
        LockName.Format($"order:{new Id(7):D3}").Value.ShouldBe("order:007");
        LockName.Format($"order:{new Id("a:b")}").Value.ShouldBe("order:a%3Ab");
    }

    [Fact]
    public void Union_with_its_own_ToString_keeps_that_text_even_inside_another_union() =>
        LockName.Format($"{new Labeled(7)}:{new Id(new Labeled(8))}").Value.ShouldBe("label-7:label-8");

    [Fact]
    public void Union_without_a_case_is_rejected_like_null() =>
        Should.Throw<ArgumentException>(() => LockName.Format($"order:{default(Id)}")).Message.ShouldContain("is null");

    private union Id(int, string, Labeled);

    private union Labeled(int, string)
    {
        public override string ToString() => $"label-{Value}";
    }
}
