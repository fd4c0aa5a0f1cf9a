using System.Reflection;

namespace RedisLocking.Abstractions.Tests.Policies;

[Tier.Unit]
public sealed class LockedAttributeTests
{
    [Fact]
    public void Locked_attribute_can_be_read_from_a_type_a_derived_type_and_a_method()
    {
        typeof(Transfer).GetCustomAttribute<LockedAttribute>().ShouldNotBeNull().Templates.ShouldBe(["account:{From}", "account:{To}"]);
        typeof(UrgentTransfer).GetCustomAttribute<LockedAttribute>().ShouldNotBeNull().Templates.Count.ShouldBe(2);
        typeof(Transfer).GetMethod(nameof(Transfer.Undo))!.GetCustomAttribute<LockedAttribute>().ShouldNotBeNull().Policy.ShouldBe("patient");
    }

    [Fact]
    public void Locked_attribute_has_no_wait_or_TTL_by_default()
    {
        var attribute = new LockedAttribute("a");

        attribute.Wait.ShouldBeNull();
        attribute.Ttl.ShouldBeNull();
        attribute.Policy.ShouldBeNull();
        attribute.ShareHeld.ShouldBeFalse();
        attribute.WaitMilliseconds.ShouldBe(0);
        attribute.TtlMilliseconds.ShouldBe(0);
    }

    [Fact]
    public void Locked_attribute_converts_its_wait_and_TTL_to_time_spans()
    {
        var attribute = new LockedAttribute("a") { WaitMilliseconds = -1, TtlMilliseconds = 1500 };

        attribute.Wait.ShouldBe(Timeout.InfiniteTimeSpan);
        attribute.Ttl.ShouldBe(TimeSpan.FromSeconds(1.5));
        attribute.WaitMilliseconds.ShouldBe(-1);
        attribute.TtlMilliseconds.ShouldBe(1500);
    }

    [Fact]
    public void Locked_attribute_is_unaffected_by_later_changes_to_its_template_array()
    {
        string[] templates = ["a"];
        var attribute = new LockedAttribute(templates);

        templates[0] = "b";

        attribute.Templates.ShouldBe(["a"]);
    }

    [Locked("account:{From}", "account:{To}")]
    private class Transfer
    {
        // The body only keeps analyzers from requiring a static method.
        [Locked("undo", Policy = "patient")]
        public void Undo() => GC.KeepAlive(this);
    }

    private sealed class UrgentTransfer : Transfer;
}
