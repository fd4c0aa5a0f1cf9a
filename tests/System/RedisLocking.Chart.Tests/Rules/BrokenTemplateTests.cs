using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Tests the chart rules by introducing one error into a template and checking that the matching rule detects it.</summary>
public sealed class BrokenTemplateTests(ChartTools tools)
{
    /// <summary>Gets the cases: the template, the original text, its faulty replacement, and the expected violation.</summary>
    public static TheoryData<string, string, string, string> Mutations => new()
    {
        // The most important errors.
        {
            "server/service.yaml",
            "  selector:\n    {{- include \"redis-locking.selectorLabels\" $component | nindent 4 }}",
            "  selector: { app.kubernetes.io/component: sever }",
            "Service locks-redis-locking selects 0 kinds of pods"
        },
        {
            "server/deployment.yaml",
            "          imagePullPolicy:",
            "          imagePolicy:",
            "must NOT have additional properties {\"additionalProperty\":\"imagePolicy\"}"
        },
        {
            "redis/stateful-set.yaml",
            "        - name: run\n          emptyDir:",
            "        - name: ran\n          emptyDir:",
            "mounts the volume run, which does not exist"
        },
        { "server/deployment.yaml", "path: /readyz", "path: /ready", "requests /ready, which the service does not serve" },
        {
            "redis/_connection.tpl",
            "default (include \"redis-locking.redis.fullname\" .)",
            "default \"redis-secret\"",
            "refers to the Secret key redis-secret/redis-password, which does not exist"
        },

        // Other errors.
        { "server/deployment.yaml", "  replicas: {{ .Values.replicas }}", "  replicas: 1.5", "must be integer" },
        {
            "server/deployment.yaml",
            "              containerPort: 8080",
            "              containerPort: \"8080\"",
            "/spec/template/spec/containers/0/ports/0/containerPort must be number"
        },
        {
            "server/deployment.yaml",
            "    matchLabels:\n      {{- include \"redis-locking.selectorLabels\" $component | nindent 6 }}\n  template",
            "    matchLabels:\n      app.kubernetes.io/version: x\n  template",
            "Deployment locks-redis-locking does not select its own pods"
        },
        { "redis/service.yaml", "targetPort: redis", "targetPort: 6380", "Service locks-redis-locking-redis sends to port 6380" },
        { "redis/stateful-set.yaml", "serviceName: {{ $name }}", "serviceName: redis", "StatefulSet locks-redis-locking-redis has no Service redis" },
        {
            "redis/configuration.yaml",
            "  name: {{ include \"redis-locking.redis.fullname\" . }}",
            "  name: redis",
            "mounts the ConfigMap locks-redis-locking-redis, which does not exist"
        },
        {
            "_egress.tpl", "include \"redis-locking.redis.ports\" . | fromJsonArray", "list 6380",
            "the pod of Deployment locks-redis-locking may not reach the pod of StatefulSet locks-redis-locking-redis"
        },
        {
            "redis/network-policy.yaml",
            "[Ingress, Egress]",
            "[Ingress]",
            "no NetworkPolicy restricts both ingress and egress for the pod of StatefulSet locks-redis-locking-redis"
        },
        {
            "_names.tpl",
            "readOnlyRootFilesystem: true",
            "readOnlyRootFilesystem: false",
            "violated rule: server in the pod of Deployment locks-redis-locking has a read-only root file system"
        },
        {
            "redis/_connection.tpl",
            "password=$(REDIS_PASSWORD)\" (include",
            "password=$(REDIS_SECRET)\" (include",
            "expands REDIS_SECRET, which is not set above it"
        },
    };

    [Theory]
    [MemberData(nameof(Mutations))]
    public async Task Chart_rules_detect_an_error_in_a_template(string template, string text, string replacement, string expected)
    {
        using var chart = new ChartCopy();
        chart.Replace($"templates/{template}", text, replacement);

        ChartRules.FindViolations(await tools.RenderAsync(chart: chart.Folder)).ShouldContain(violation => violation.Contains(expected));
    }

    [Fact]
    public async Task Chart_rules_detect_a_password_in_a_ConfigMap()
    {
        using var chart = new ChartCopy();
        chart.Replace("templates/redis/secret.yaml", "$kept | default (randAlphaNum 40 | b64enc)", "\"secret-of-the-test\" | b64enc");
        chart.Replace("templates/redis/_settings.tpl", "port 6379\n", "port 6379\nrequirepass secret-of-the-test\n");

        ChartRules.FindViolations(await tools.RenderAsync(chart: chart.Folder))
            .ShouldBe(["ConfigMap locks-redis-locking-redis exposes redis-password of Secret locks-redis-locking-redis"]);
    }
}
