# Whole nodes in virtual time. `sim_test --nodes N --seed S --verbose` replays one run.
sim_test = executable('sim_test', 'sim_test.c', 'minimize.c', dependencies: dep_sim)
# Mixed faults over three and five nodes, and over seven, of which two have no place in the
# raft group. scripts/soak runs many more, and some of them twice, to the same end.
foreach part : [['three', '3', '10', 'once'], ['five', '5', '4', 'large'], ['seven', '7', '2', 'soak']]
  test('sim-' + part[0], sim_test, suite: ['sim', part[3]], timeout: 300, priority: 1,
    args: ['--nodes', part[1], '--first', '1', '--count', part[2]])
endforeach
# Five voters and a standby. scripts/soak runs more, and seven voters.
test('sim-voters', sim_test, suite: ['sim', 'large'], timeout: 300,
  args: ['--voters', '5', '--nodes', '6', '--first', '1', '--count', '1'])
test('sim-late-copies', sim_test, suite: ['sim', 'soak'], timeout: 300,
  args: ['--nodes', '3', '--horizon', '10', '--nemesis', 'isolate', '--count', '8'])
test('sim-calm', sim_test, suite: ['sim', 'large'], timeout: 300,
  args: ['--calm', '--nodes', '3', '--nemesis', 'isolate', '--first', '27', '--count', '2'])
test('sim-read-lease', sim_test, suite: ['sim', 'large'], timeout: 300,
  args: ['--lease', '--nodes', '3', '--first', '1', '--count', '2'])
# A batch of 140 seeds must have met every rare event (seen.h).
test('sim-rare-events', sim_test, suite: ['sim', 'soak'], timeout: 300, priority: 1,
  args: ['--nodes', '3', '--first', '1', '--count', '140'])
test('sim-poor', sim_test, suite: ['sim', 'once'], timeout: 300, env: poor_env,
  args: ['--nodes', '3', '--first', '700001', '--count', '6', '--poor'])
if get_option('b_sanitize') == 'none'
  # Seeds that once found a fault: add those that do.
  foreach known : [['5', '272'], ['5', '300200'], ['1', '37'], ['3', '106436'], ['5', '107296'],
                   ['5', '116489'], ['3', '124249']]
    test('sim-known-' + known[1], sim_test, suite: 'sim', timeout: 60,
      args: ['--nodes', known[0], '--seed', known[1]])
  endforeach
  test('sim-known-full-disk', sim_test, suite: 'sim', timeout: 60, args: ['--nodes', '3',
    '--fault-ms', '20000', '--nemesis', 'full-disk', '--work', 'register', '--seed', '1023'])
  # Every kind of faults, and every load. The stages `matrix` run all 4 * 16 pairs.
  test('sim-matrix', sim_test, suite: ['sim', 'soak'], timeout: 300,
    args: ['--matrix', '--diagonal', '--count', '1'])
endif
test('sim-bare-library-fails', sim_test, suite: ['sim', 'once'], timeout: 600,
  args: ['--bare', '--nodes', '3', '--count', '200'])
few = get_option('b_sanitize') == 'none' ? '2' : '1'
# A sanitizer takes a tenth of the soak's seeds. With all, one test can outlast its stage.
seeds = {}
foreach n : [10, 30, 50, 60, 100, 250, 500]
  seeds += {n.to_string(): (few == '1' ? n / 10 : n).to_string()}
endforeach
# Large writes on small disks. `room_sim --nodes N --first S --verbose` replays one run.
room_sim = executable('room_sim', 'room_sim.c', dependencies: dep_sim)
foreach nodes : ['1', '3']
  test('sim-room-' + nodes, room_sim, suite: ['sim', nodes == '1' ? [] : 'large'], timeout: 300,
    args: ['--nodes', nodes, '--count', few])
endforeach
# A standby has no room for a snapshot, and then the data shrinks.
test('sim-room-known-1004', room_sim, suite: ['sim', 'large'], timeout: 300, args: ['--nodes', '5', '--first', '1004'])
# Snapshots by ranges. `ranges_sim --first S --verbose` replays one run.
ranges_sim = executable('ranges_sim', 'ranges_sim.c', dependencies: dep_sim)
test('sim-ranges', ranges_sim, suite: ['sim', 'large'], timeout: 300, args: ['--first', '2', '--count', '1'])
test('sim-ranges-many', ranges_sim, suite: ['sim', 'soak'], timeout: 900, args: ['--count', seeds['60']])
test('sim-repair', ranges_sim, suite: ['sim', 'once'], timeout: 300, args: ['--repair', '--count', '1'])
test('sim-repair-many', ranges_sim, suite: ['sim', 'soak'], timeout: 900, args: ['--repair', '--first', '2', '--count', seeds['60']])
# A bad disk. `disks_sim SEED 1 verbose` replays one run.
disks_sim = executable('disks_sim', 'disks_sim.c', 'disks_end.c', 'disks_faults.c', 'disks_load.c',
  dependencies: dep_sim)
test('sim-disks', disks_sim, suite: ['sim', 'large'], timeout: 300, args: ['1', few == '1' ? '4' : '8'])
test('sim-disks-needed', disks_sim, suite: ['sim', 'once'], timeout: 300, args: ['100028', '3'])
test('sim-disks-clock', disks_sim, suite: ['sim', 'once'], timeout: 300, args: ['300074', '1'])
foreach first : ['1', '501', '1001', '1501', '100000', '300000']
  test('sim-disks-from-' + first, disks_sim, suite: ['sim', 'soak'], timeout: 1800, args: [first, seeds['500']])
endforeach
test('sim-disks-mixed', disks_sim, suite: ['sim', 'soak'], timeout: 1800, args: ['200000', seeds['500']])

# Namespaces in several groups. `groups_sim --nodes N --first S --verbose 1` replays one run.
groups_sim = executable('groups_sim', 'groups_sim.c', dependencies: dep_sim)
test('sim-groups', groups_sim, suite: ['sim', 'large'], timeout: 120, args: ['--nodes', '4', '--first', '2'])
foreach nodes : ['3', '6', '12']
  foreach first : ['1', '51']
    test('sim-groups-@0@-from-@1@'.format(nodes, first), groups_sim, suite: ['sim', 'soak'],
      timeout: 1800, args: ['--nodes', nodes, '--first', first, '--count', seeds['50']])
  endforeach
endforeach
test('sim-groups-poor', groups_sim, suite: ['sim', 'soak'], timeout: 1800, env: poor_env,
  args: ['--nodes', '4', '--count', seeds['50'], '--poor', '1'])
# Namespaces that move. It takes the same arguments.
ns_move_sim = executable('ns_move_sim', 'ns_move_sim.c', dependencies: dep_sim)
# Only even seeds have wrong clocks.
test('sim-ns-move', ns_move_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--count', '2', '--ms', '6000'])
foreach nodes : ['3', '6', '12']
  test('sim-ns-move-' + nodes, ns_move_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--nodes', nodes, '--count', seeds['50']])
endforeach
# The archiver and the replay of the program. It takes the same arguments.
if with_cli
  archive_sim = executable('archive_sim', 'archive/cluster.c', 'archive/judge.cpp', link_with: cli_parts,
    cpp_args: '-O0',
    dependencies: [dep_sim, cli_deps, dep_iconv, dep_cli.partial_dependency(includes: true, compile_args: true)])
  test('sim-archive', archive_sim, suite: 'sim', timeout: 300, args: ['--ms', '6000', '--lean', '1'])
  # One of two connections of the archiver ends, and has no stream to a group with its slots.
  test('sim-archive-seed-1002', archive_sim, suite: ['sim', 'soak'], timeout: 300,
    args: ['--nodes', '5', '--first', '1002', '--ms', '30000'])
  foreach nodes : ['1', '3', '5']
    test('sim-archive-' + nodes, archive_sim, suite: ['sim', 'soak'], timeout: 1800,
      args: ['--nodes', nodes, '--count', seeds['60'], '--ms', '30000'])
  endforeach
endif
# A stream with a consumer. It takes the same arguments.
streams_sim = executable('streams_sim', 'streams_sim.c', 'trial_readers.c', dependencies: dep_sim)
test('sim-streams', streams_sim, suite: ['sim', 'once'], timeout: 120, args: ['--ms', '6000'])
# Watches and locks. It takes the same arguments.
watches_sim = executable('watches_sim', 'watches_sim.c', 'trial_locks.c', dependencies: dep_sim)
test('sim-watches', watches_sim, suite: ['sim', 'once'], timeout: 120,
  args: ['--single', '1', '--lean', '1', '--first', '6', '--count', '2', '--ms', '8000'])
# A member that goes through its log after a start lacks earlier changes.
test('sim-watches-seed-52', watches_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--single', '1', '--lean', '1', '--first', '52', '--ms', '10000'])
foreach single : ['0', '1']
  test('sim-watches-' + single, watches_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--single', single, '--count', seeds['50']])
endforeach
# The same with groups=auto, a short replace_after, and moves.
placement_sim = executable('placement_sim', 'placement_sim.c', dependencies: dep_sim)
foreach nodes : ['4', '7']
  test('sim-placement-' + nodes, placement_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--nodes', nodes, '--count', seeds['30']])
endforeach
# The routes of a client. It takes the same arguments.
routes_sim = executable('routes_sim', 'routes_sim.c', dependencies: dep_sim)
foreach nodes : ['4', '8']
  test('sim-routes-' + nodes, routes_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--nodes', nodes, '--count', seeds['50']])
endforeach
# Keys in partitions. It takes the same arguments.
partitions_sim = executable('partitions_sim', 'partitions_sim.c', dependencies: dep_sim)
test('sim-partitions', partitions_sim, suite: ['sim', 'large'], timeout: 120, args: ['--ms', '4000'])
foreach nodes : ['3', '6']
  test('sim-partitions-' + nodes, partitions_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--nodes', nodes, '--count', seeds['50']])
endforeach
# The recovery of group 0 (even seeds), and of another group (odd seeds).
recovery_sim = executable('recovery_sim', 'recovery_sim.c', dependencies: dep_sim)
foreach nodes : ['3', '7']
  test('sim-recovery-' + nodes, recovery_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--nodes', nodes, '--count', seeds['100']])
endforeach
# A recovery at a step of a move. Each line of its output begins with the arguments of that run.
move_recovery_sim = executable('move_recovery_sim', 'move_recovery_sim.c', dependencies: dep_sim)
test('sim-move-recovery', move_recovery_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--first', '3', '--loss', '0', '--step', '8', '--behind', '0', '--twist', '2',
    '--founder', '1', '--home', '0', '--parted', '0'])
foreach loss : ['0', '1', '2', '3', '4', '5', '6', '7', '8']
  test('sim-move-recovery-' + loss, move_recovery_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--loss', loss, '--first', loss + '001', '--count', seeds['60']])
endforeach
# A trial with groups=auto, while replicas and namespaces move.
spread_sim = executable('spread_sim', 'spread_sim.c', 'trial_erasures.c', 'trial_partitions.c',
  dependencies: dep_sim)
foreach nodes : ['3', '5', '8', '12']
  foreach first : ['1', '11', '21', '31', '41', '51']
    test('sim-spread-@0@-from-@1@'.format(nodes, first), spread_sim, suite: ['sim', 'soak'],
      timeout: 1800, args: ['--nodes', nodes, '--first', first, '--count', seeds['10']])
  endforeach
endforeach
# A careless operator. `operator_sim --first S --verbose 1` replays one run.
operator_sim = executable('operator_sim', 'operator_sim.c', 'operator_commands.c', 'operator_doctor.c', 'operator_judge.c',
  'operator_disks.c', dependencies: dep_sim)
test('sim-operator-ended-group', operator_sim, suite: ['sim', 'large'], timeout: 300, args: ['--first', '239'])
test('sim-operator', operator_sim, suite: ['sim', 'once'], timeout: 300, args: ['--first', '3', '--count', few])
foreach first : ['1', '251', '501', '751', '1001', '1251', '1501', '1751']
  test('sim-operator-from-' + first, operator_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--first', first, '--count', seeds['250']])
endforeach
# From the seed 100000 on, disks get full. In 100082 a removal meets a full leader.
test('sim-operator-full-leader', operator_sim, suite: ['sim', 'large'], timeout: 300, args: ['--first', '100082'])
# The removal of a member with a full disk is canceled.
test('sim-operator-full-return', operator_sim, suite: ['sim', 'large'], timeout: 300, args: ['--first', '100151'])
# A new group has a member with a full disk.
test('sim-operator-full-new-group', operator_sim, suite: ['sim', 'soak'], timeout: 300, args: ['--first', '100075'])
foreach first : ['100000', '100250']
  test('sim-operator-full-from-' + first, operator_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--first', first, '--count', seeds['250']])
endforeach
# All members but the first ones are behind routers, and need relays.
foreach homes : [['4', '1'], ['7', '2']]
  home_args = ['--nodes', homes[0], '--public', homes[1]]
  test('sim-groups-homes-' + homes[0], groups_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: home_args + ['--count', seeds['100']])
  test('sim-spread-homes-' + homes[0], spread_sim, suite: ['sim', 'soak'], timeout: 3600,
    args: home_args + ['--count', seeds['30']])
endforeach
outage_sim = executable('outage_sim', 'outage_sim.c', dependencies: dep_sim)
foreach part : [['no-leader', '0', '7', '10'], ['restarts', '1', '12', '10'], ['hundred', '1', '100', '1']]
  test('sim-outage-' + part[0], outage_sim, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--restart', part[1], '--nodes', part[2], '--count', part[3]])
endforeach
# Topic messages under churn. `topics_sim --nodes N --first S` replays one run.
topics_sim = executable('topics_sim', 'topics_sim.c', 'questions.c', dependencies: dep_sim)
test('sim-topics', topics_sim, suite: ['sim', 'once'], timeout: 120, args: ['--nodes', '5', '--count', few])
if with_quic
  # All addresses are those of QUIC, and datagrams are lost, repeated and reordered.
  test('sim-quic', sim_test, suite: ['sim', 'once'], timeout: 300, args: ['--quic', '--nodes', '3', '--count', '3'])
  test('sim-quic-topics', topics_sim, suite: ['sim', 'once'], timeout: 120, args: ['--quic', '--nodes', '3', '--ms', '5000'])
  test('sim-quic-many', sim_test, suite: ['sim', 'soak'], timeout: 1800,
    args: ['--quic', '--nodes', '5', '--count', seeds['100']])
  test('sim-quic-poor', sim_test, suite: ['sim', 'soak'], timeout: 1800, env: poor_env,
    args: ['--quic', '--nodes', '3', '--count', seeds['50'], '--poor'])
endif
# Slow lines. `SIM_VERBOSE=1 lines_sim tcp SEED PATTERN` replays one case.
lines_sim = executable('lines_sim', 'lines_sim.c', dependencies: dep_sim)
test('sim-lines', lines_sim, suite: ['sim', 'large'], timeout: 600, args: 'tcp')
if with_quic
  test('sim-lines-quic', lines_sim, suite: ['sim', 'soak'], timeout: 600, args: 'quic')
endif
test('sim-lines-faults', sim_test, suite: ['sim', 'soak'], timeout: 1800,
  args: ['--nodes', '3', '--slow', '--count', seeds['100']])
# Members behind routers. `homes_sim SEED` replays one run.
homes_sim = executable('homes_sim', 'homes_sim.c', 'questions.c', dependencies: dep_sim)
test('sim-homes', homes_sim, suite: ['sim', 'large'], timeout: 120)
test('sim-homes-faults', sim_test, suite: ['sim', 'large'], timeout: 120,
  args: ['--nodes', '3', '--public', '1', '--first', '2', '--count', few])
test('sim-homes-topics', topics_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--nodes', '4', '--public', '2', '--ms', '8000'])
test('sim-homes-many', homes_sim, suite: ['sim', 'soak'], timeout: 900, args: ['1', '100', '10'])
# The same among fifty, of which a tenth is replaced each minute, and among twenty who stay.
churn_sim = executable('churn_sim', 'churn_sim.c', 'questions.c', dependencies: dep_sim)
test('sim-churn', churn_sim, suite: ['sim', 'soak'], timeout: 120)
test('sim-churn-none', churn_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--nodes', '20', '--replaced', '0', '--seconds', '5'])
test('sim-churn-leaves', churn_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--nodes', '20', '--hubs', '4'])
# The pub/sub machines alone, as hubs, leaves and clients. scripts/soak runs 1,000 members.
tree_sim = executable('tree_sim', 'tree_sim.c', 'tree_net.c', dependencies: dep_sim)
test('sim-tree-cuts', tree_sim, suite: ['sim', 'once'], timeout: 120, args: ['--cuts', '30', '--count', '3'])
test('sim-tree-changes', tree_sim, suite: ['sim', 'large'], timeout: 120,
  args: ['--changes', '1', '--count', '3'])
test('sim-tree-sparse', tree_sim, suite: ['sim', 'once'], timeout: 120, args: ['--sparse', '1', '--sends', '350'])
# Each loss must have its gap, without a further message.
gaps_sim = executable('gaps_sim', 'gaps_sim.c', 'tree_net.c', dependencies: dep_sim)
test('sim-gaps', gaps_sim, suite: ['sim', 'large'], timeout: 120, args: ['--count', '15'])
# A client subscribes to its pattern again during a failure.
test('sim-gaps-again', gaps_sim, suite: ['sim', 'once'], timeout: 120, args: ['--first', '628'])
if get_option('failpoints')
  # It takes longest, and on one processor: first.
  test('sim-failpoints', files('points_test.py'), suite: 'sim', timeout: 600, priority: 1,
    env: get_option('b_sanitize') == 'none' ? [] : 'DEBROS_BRIEF=1',
    args: [sim_test, meson.project_source_root() / 'libdebros'])
endif
