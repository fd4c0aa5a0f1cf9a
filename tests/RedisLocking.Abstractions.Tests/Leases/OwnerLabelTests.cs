namespace RedisLocking.Abstractions.Tests.Leases;

[Tier.Unit]
public sealed class OwnerLabelTests
{
    [Theory]
    [InlineData("a")]
    [InlineData("user/7 + job?x=%41 é~")]
    [InlineData(" ")]
    public void Valid_owner_label_is_stored_unchanged(string owner) => new LeaseOptions { Owner = owner }.Owner.ShouldBe(owner);

    [Fact]
    public void Owner_label_of_maximum_length_is_accepted() => new LeaseOptions { Owner = new string('é', 128) }.Owner!.Length.ShouldBe(128);

    [Fact]
    public void Owner_label_can_be_null() => new LeaseOptions { Owner = null }.Owner.ShouldBeNull();

    [Theory]
    [InlineData("", "has 0")]
    [InlineData("a\nb", "control")]
    [InlineData("a\0b", "control")]
    [InlineData("a\u0085b", "control")]
    public void Invalid_owner_label_is_rejected_without_being_echoed(string owner, string reason)
    {
        var exception = Should.Throw<ArgumentException>(() => new LeaseOptions { Owner = owner });

        exception.ParamName.ShouldBe("Owner");
        exception.Message.ShouldContain(reason);
        exception.Message.ShouldNotContain("a\n");
    }

    [Fact]
    public void Owner_label_that_is_too_long_is_rejected() =>
        Should.Throw<ArgumentException>(() => new LeaseOptions { Owner = new string('a', 129) }).Message.ShouldContain("has 129");

    [Fact]
    public void Owner_label_with_an_unpaired_surrogate_is_rejected() =>
        Should.Throw<ArgumentException>(() => new LeaseOptions { Owner = "a\ud83d" }).Message.ShouldContain("surrogate");
}
